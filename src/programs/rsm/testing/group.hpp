#pragma once

// The fixture for members in one process, on loopback addresses of their own and in real directories.

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <initializer_list>
#include <map>
#include <mutex>
#include <optional>
#include <poll.h>
#include <quorate/rsm/member.hpp>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace quorate::rsm::testing {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

// Each command is a line, and its reply is the line's number.
struct Lines : StateMachine {
  std::vector<std::string> lines;

  std::string apply(const Command& command) override {
    if (command.bytes == "throw") {
      throw std::runtime_error("as ordered");
    }
    if (command.bytes == "slow") {
      ::poll(nullptr, 0, 50);
    }
    lines.emplace_back(command.bytes);
    return std::to_string(lines.size());
  }
  void save(RecordWriter& out) const override {
    for (const std::string& line : lines) {
      out.write(line);
    }
  }
  Result<void> load(RecordReader& in) override {
    while (!in.at_end()) {
      lines.push_back(in.read());
    }
    return {};
  }
};

template <class T>
std::optional<Code> code_of(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().code);
}

template <class T>
std::string message_of(const Result<T>& result) {
  return result ? "no error" : result.error().message;
}

template <class Condition>
bool becomes_true(Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  while (!condition()) {
    if (std::chrono::steady_clock::now() >= deadline) {
      return false;
    }
    ::poll(nullptr, 0, 5);
  }
  return true;
}

class Group : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override {
    members_.clear();
    std::filesystem::remove_all(folder_);
    if (HasFailure()) {
      std::puts(log_.c_str());
    }
  }

  static Members list(std::initializer_list<std::uint32_t> ids) {
    Members members;
    for (const std::uint32_t id : ids) {
      members[id] = fmt::format("127.{}.{}.{}:17001", 1 + (::getpid() >> 8) % 250, ::getpid() % 256, id);
    }
    return members;
  }
  Options options(std::uint32_t id, const Members& members) {
    return {.application = "lines",
            .id = id,
            .directory = std::filesystem::path(folder_) / std::to_string(id),
            .members = members,
            .election_timeout = 300ms,
            .snapshot_commands = 50,
            .log = [this, id](Level /*level*/, std::string_view line) {
              const std::scoped_lock lock(mutex_);
              log_ += fmt::format("{}: {}\n", id, line);
            }};
  }
  Member<Lines>& open(const Options& given) {
    members_.erase(given.id);
    Result<Member<Lines>> member = Member<Lines>::open(given);
    if (!member) {
      throw std::runtime_error(member.error().message);
    }
    return members_.emplace(given.id, std::move(*member)).first->second;
  }
  void open_all(const Members& members) {
    for (const auto& [id, address] : members) {
      open(options(id, members));
    }
  }
  Member<Lines>& at(std::uint32_t id) { return members_.at(id); }
  std::vector<std::string> lines_at(std::uint32_t id) { return at(id).read(&Lines::lines, 60s).value(); }
  void write_many(std::uint32_t id, int count) {
    for (int each = 0; each < count; ++each) {
      ASSERT_TRUE(at(id).write("line " + std::to_string(each), 60s));
    }
  }
  bool has_logged(std::string_view text) {
    return becomes_true([&] {
      const std::scoped_lock lock(mutex_);
      return log_.contains(text);
    });
  }
  // Overwrites the beginning of each file in this folder of the member.
  void damage(std::uint32_t id, const char* folder) {
    for (const auto& file : std::filesystem::directory_iterator(options(id, {}).directory / folder)) {
      std::fstream(file.path(), std::ios::in | std::ios::out) << std::string(20000, 'x');
    }
  }

  std::string folder_ = (std::filesystem::temp_directory_path() / "quorate-rsm-XXXXXX").string();
  std::mutex mutex_;
  std::string log_;
  std::map<std::uint32_t, Member<Lines>> members_;
};

}  // namespace quorate::rsm::testing
