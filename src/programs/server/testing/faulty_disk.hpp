#pragma once

// A real disk that fails, hangs or is full when a test says so.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/storage/posix_disk.hpp"

namespace quorate::server::testing {

// The names of the finished ones, the newest last.
inline std::vector<std::string> snapshots_in(const std::string& data_directory) {
  std::vector<std::string> names;
  for (const auto& file : std::filesystem::directory_iterator(data_directory + "/snapshots")) {
    if (file.path().extension() == ".snapshot") {
      names.push_back(file.path().filename());
    }
  }
  std::ranges::sort(names);
  return names;
}

// What the disk does wrong from now on; set by the test, obeyed on the server's threads.
struct Faults {
  std::atomic<bool> syncs_fail{false};
  std::atomic<const char*> file_not_synced{nullptr};       // Whose path contains this.
  std::atomic<const char*> directory_not_synced{nullptr};  // Whose path ends with this.
  std::atomic<bool> full{false};
  std::atomic<const char*> not_overwritten{nullptr};  // A write to a path with this in it ends halfway, as on full ZFS.
  std::atomic<std::size_t> torn_writes{0};            // How often that has happened.
  std::atomic<bool> log_full{false};                  // As if dataLogDir were a disk of its own.
  std::atomic<bool> stalls{false};                    // Syncs take until this changes,
  std::atomic<bool> snapshots_stall{false};           // and writes of snapshots until this does.
  std::atomic<std::size_t> snapshots_max{SIZE_MAX};   // With so many there is no room for another one,
  std::atomic<std::size_t> refusals{0};               // which whoever asked for it was told so often.

  [[nodiscard]] bool has_no_space_for(const std::string& path) const {
    return full || (log_full && path.find("/log/") != std::string::npos) || lacks_room_for_snapshot(path);
  }
  // In the directory or for a file in it.
  [[nodiscard]] bool lacks_room_for_snapshot(const std::string& path) const {
    const std::size_t at = path.find("/snapshots");
    return at != std::string::npos && snapshots_max != SIZE_MAX &&
           snapshots_in(path.substr(0, at)).size() >= snapshots_max;
  }
};

class FaultyFile final : public storage::File {
 public:
  FaultyFile(std::unique_ptr<storage::File> file, std::string path, Faults& faults, bool is_old)
      : file_(std::move(file)), path_(std::move(path)), faults_(faults), is_old_(is_old) {}

  Result<std::size_t> read(std::uint64_t offset, std::span<char> into) override { return file_->read(offset, into); }
  Result<void> write(std::uint64_t offset, ByteView bytes) override {
    if (const char* part = faults_.not_overwritten; part != nullptr && path_.contains(part)) {
      (void)file_->write(offset, bytes.substr(0, bytes.size() / 2));
      ++faults_.torn_writes;
      return failure(ErrorCode::no_space, "the test's disk has no space for a copy on write");
    }
    // What was written before the disk filled up has its room; only new files find none.
    if (faults_.has_no_space_for(path_) && !is_old_) {
      return failure(ErrorCode::no_space, "the test's disk is full");
    }
    if (path_.contains("/snapshots/")) {
      faults_.snapshots_stall.wait(true);
    }
    return file_->write(offset, bytes);
  }
  Result<void> sync() override { return may_sync() ? file_->sync() : failing(); }
  Result<void> sync_data() override {
    faults_.stalls.wait(true);
    return may_sync() ? file_->sync_data() : failing();
  }
  Result<void> truncate(std::uint64_t bytes) override { return file_->truncate(bytes); }
  [[nodiscard]] Result<std::uint64_t> size() override { return file_->size(); }
  [[nodiscard]] Result<bool> is_at(const std::string& path) override { return file_->is_at(path); }

 private:
  [[nodiscard]] bool may_sync() const {
    const char* failing = faults_.file_not_synced;
    return !faults_.syncs_fail && (failing == nullptr || path_.find(failing) == std::string::npos);
  }
  static Result<void> failing() { return failure(ErrorCode::io, "the test's disk fails"); }

  std::unique_ptr<storage::File> file_;
  std::string path_;
  Faults& faults_;
  bool is_old_;
};

class FaultyDisk final : public storage::Disk {
 public:
  explicit FaultyDisk(Faults& faults) : faults_(faults) {}

  Result<std::unique_ptr<storage::File>> open(const std::string& path, Open how) override {
    Result<std::unique_ptr<storage::File>> file = disk_.open(path, how);
    if (!file) {
      return file;
    }
    return std::make_unique<FaultyFile>(std::move(*file), path, faults_,
                                        how == Open::existing || !faults_.has_no_space_for(path));
  }
  Result<void> make_directory(const std::string& path) override { return disk_.make_directory(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Result<void> rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Result<void> remove(const std::string& path) override { return disk_.remove(path); }
  Result<void> link(const std::string& from, const std::string& to) override { return disk_.link(from, to); }
  Result<std::uint64_t> inode_of(const std::string& path) override { return disk_.inode_of(path); }
  Result<void> sync_directory(const std::string& path) override {
    const char* failing = faults_.directory_not_synced;
    return failing != nullptr && path.ends_with(failing) ? failure(ErrorCode::io, "the test's disk fails")
                                                         : disk_.sync_directory(path);
  }
  Result<std::uint64_t> free_bytes(const std::string& path) override {
    if (faults_.lacks_room_for_snapshot(path)) {
      ++faults_.refusals;
      return 0;
    }
    return disk_.free_bytes(path);
  }
  Result<std::unique_ptr<storage::File>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  storage::PosixDisk disk_;
  Faults& faults_;
};

}  // namespace quorate::server::testing
