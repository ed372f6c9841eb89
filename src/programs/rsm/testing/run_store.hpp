#pragma once

// RunStore is a small log-structured store for testing states on disk. A command "KEY VALUE" sets a key, and its reply
// is the former value. Every fifth command writes an immutable file, and four files are merged into one.

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace quorate::rsm::testing {

class RunStore : public StateMachine {
 public:
  using Values = std::map<std::string, std::string>;

  explicit RunStore(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::string apply(const Command& command) override {
    const std::size_t space = command.bytes.find(' ');
    const std::string key(command.bytes.substr(0, space));
    recent_[key] = command.bytes.substr(space + 1);
    std::string former = std::exchange(values_[key], recent_[key]);
    if (++commands_ % 5 == 0) {
      write_run();
    }
    return former;
  }
  void save(RecordWriter& out) const override { View(runs_, recent_).save(out); }
  [[nodiscard]] std::unique_ptr<FrozenState> freeze() const override { return std::make_unique<View>(runs_, recent_); }

  Result<void> load(RecordReader& in) override {
    for (std::int64_t count = in.read_number(); count > 0; --count) {
      runs_.push_back(std::make_shared<Run>(next_path()));
      std::filesystem::rename(in.attachments() / in.read(), runs_.back()->path);
      std::ifstream file(runs_.back()->path);
      for (std::string key; file >> key;) {
        file >> values_[key];
      }
    }
    while (!in.at_end()) {
      const std::string key = in.read();
      values_[key] = recent_[key] = in.read();
    }
    return {};
  }

  [[nodiscard]] const Values& values() const { return values_; }

 protected:
  // The file is removed when neither the store nor a view needs it.
  struct Run {
    explicit Run(std::filesystem::path file) : path(std::move(file)) {}
    ~Run() {
      std::error_code ignored;
      std::filesystem::remove(path, ignored);
    }
    Run(const Run&) = delete;
    Run& operator=(const Run&) = delete;
    std::filesystem::path path;
  };
  using Runs = std::vector<std::shared_ptr<Run>>;

  class View final : public FrozenState {
   public:
    View(Runs runs, Values recent) : runs_(std::move(runs)), recent_(std::move(recent)) {}
    void save(RecordWriter& out) const override {
      out.write_number(static_cast<std::int64_t>(runs_.size()));
      for (const auto& run : runs_) {
        out.attach(run->path);
        out.write(run->path.filename().string());
      }
      for (const auto& [key, value] : recent_) {
        out.write(key);
        out.write(value);
      }
    }

   private:
    Runs runs_;
    Values recent_;
  };

  [[nodiscard]] const Runs& runs() const { return runs_; }

 private:
  // Each store numbers its files from 1, so files with equal names may differ.
  std::filesystem::path next_path() { return directory_ / ("run-" + std::to_string(++files_)); }

  void write_run() {
    constexpr std::size_t runs_max = 4;
    const bool merges = runs_.size() == runs_max;
    runs_.resize(merges ? 0 : runs_.size());
    runs_.push_back(std::make_shared<Run>(next_path()));
    std::ofstream file(runs_.back()->path);
    for (const auto& [key, value] : merges ? values_ : recent_) {
      file << key << ' ' << value << '\n';
    }
    recent_.clear();
  }

  std::filesystem::path directory_;
  Values values_;
  Values recent_;  // The values that are not in any file yet.
  Runs runs_;
  int commands_ = 0;
  int files_ = 0;
};

template <class Store = RunStore>
std::unique_ptr<Store> make_store(const std::filesystem::path& directory) {
  return std::make_unique<Store>(directory);
}

}  // namespace quorate::rsm::testing
