#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <string_view>
#include <utility>

namespace rsm = quorate::rsm;

// A key-value store that compacts its data piece by piece, by log cleaning (Raft dissertation, section 5.3). A command
// is "KEY=VALUE".
//
// New entries collect in memory, in the head. A full head becomes a segment, a file that never changes again, so a
// snapshot can attach it without copying it. An entry is live until its key is written again, and dead from then on.
class SegmentStore : public rsm::StateMachine {
 public:
  using Entries = std::map<std::string, std::string>;

  // What this object has done. It is no part of the replicated state.
  struct Work {
    std::size_t segment_bytes = 0;
    std::size_t entries_moved = 0;
    std::size_t segments_freed = 0;
    std::size_t segments_loaded = 0;
  };

  SegmentStore(std::filesystem::path directory, std::size_t segment_entries)
      : directory_(std::move(directory)), segment_entries_(segment_entries) {}

  std::string apply(const rsm::Command& command) override {
    const std::size_t equals = command.bytes.find('=');
    if (equals == std::string_view::npos) {
      return "a command is KEY=VALUE";
    }
    put(std::string(command.bytes.substr(0, equals)), std::string(command.bytes.substr(equals + 1)));
    clean();
    return "ok";
  }

  [[nodiscard]] std::optional<std::string> get(const std::string& key) const {
    if (head_.contains(key)) {
      return head_.at(key);
    }
    return segment_of_.contains(key) ? std::optional(read_segment(segment_of_.at(key)).at(key)) : std::nullopt;
  }

  void save(rsm::RecordWriter& out) const override {
    out.write_number(std::ssize(live_counts_));
    for (const auto& [segment, live] : live_counts_) {
      out.write_number(segment);
      out.attach(path_of(segment));
    }
    for (const auto& [key, value] : head_) {
      out.write(key);
      out.write(value);
    }
  }

  // The segments come oldest first, so the newest entry of each key ends up as the live one.
  rsm::Result<void> load(rsm::RecordReader& in) override {
    directory_ = in.attachments();
    for (std::int64_t left = in.read_number(); left > 0; --left) {
      newest_ = in.read_number();
      index(newest_, read_segment(newest_));
      ++work_.segments_loaded;
    }
    while (!in.at_end()) {
      const std::string key = in.read();
      put(key, in.read());
    }
    return {};
  }

  [[nodiscard]] const Work& work() const { return work_; }
  // The head is the only data that a snapshot copies.
  [[nodiscard]] const Entries& head() const { return head_; }
  // Cleaning keeps this true, which bounds the space that dead entries take.
  [[nodiscard]] bool is_half_live() const { return 2 * segment_of_.size() >= live_counts_.size() * segment_entries_; }

 private:
  void put(const std::string& key, std::string value) {
    mark_dead(key);
    head_[key] = std::move(value);
    if (head_.size() >= segment_entries_) {
      write_segment(++newest_, head_);
      index(newest_, std::exchange(head_, {}));
    }
  }

  // Picks the segments that are mostly dead, moves their live entries to the head, and frees them. A snapshot that
  // still needs such a file has its own link to it.
  void clean() {
    for (auto next = live_counts_.begin(); next != live_counts_.end();) {
      const auto [segment, live] = *next++;
      if (2 * live >= segment_entries_) {
        continue;
      }
      for (auto& [key, value] : read_segment(segment)) {
        if (segment_of_.contains(key) && segment_of_.at(key) == segment) {
          put(key, std::move(value));
          ++work_.entries_moved;
        }
      }
      std::filesystem::remove(path_of(segment));
      live_counts_.erase(segment);
      ++work_.segments_freed;
    }
  }

  void mark_dead(const std::string& key) {
    if (const auto old = segment_of_.extract(key)) {
      --live_counts_.at(old.mapped());
    }
  }

  void index(std::int64_t segment, const Entries& entries) {
    for (const auto& [key, value] : entries) {
      mark_dead(key);
      segment_of_[key] = segment;
    }
    live_counts_[segment] = entries.size();
  }

  // These two throw if the disk fails. That stops the member, whose state would otherwise differ from the others'.
  void write_segment(std::int64_t segment, const Entries& entries) {
    std::ofstream file(path_of(segment), std::ios::binary);
    file.exceptions(std::ios::failbit | std::ios::badbit);
    for (const auto& [key, value] : entries) {
      file << key.size() << ' ' << value.size() << ' ' << key << value;
    }
    file.close();
    work_.segment_bytes += std::filesystem::file_size(path_of(segment));
  }

  [[nodiscard]] Entries read_segment(std::int64_t segment) const {
    std::ifstream file(path_of(segment), std::ios::binary);
    file.exceptions(std::ios::failbit | std::ios::badbit);
    Entries entries;
    while (file.peek() != std::ifstream::traits_type::eof()) {
      std::size_t key_bytes = 0;
      std::size_t value_bytes = 0;
      file >> key_bytes >> value_bytes;
      std::string both(key_bytes + value_bytes, '\0');
      file.ignore().read(both.data(), std::ssize(both));
      entries[both.substr(0, key_bytes)] = both.substr(key_bytes);
    }
    return entries;
  }

  [[nodiscard]] std::filesystem::path path_of(std::int64_t segment) const {
    return directory_ / ("segment-" + std::to_string(segment));
  }

  std::filesystem::path directory_;
  std::size_t segment_entries_;
  Entries head_;
  std::map<std::string, std::int64_t> segment_of_;   // For each key that is not in the head, where its live entry is.
  std::map<std::int64_t, std::size_t> live_counts_;  // For each segment, how many of its entries are live.
  std::int64_t newest_ = 0;
  Work work_;
};
