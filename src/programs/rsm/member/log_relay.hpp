#pragma once

// LogRelay calls Options::log on a thread of its own, so that a log which blocks, such as a full pipe, holds up neither
// the member's loop nor its disk threads.

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <quorate/rsm/member.hpp>
#include <string>
#include <thread>
#include <utility>

namespace quorate::rsm {

class LogRelay {
 public:
  static constexpr std::size_t lines_max = 4096;  // While so many wait, more are dropped and counted.

  explicit LogRelay(decltype(Options::log) log);
  // Delivers the waiting lines first.
  ~LogRelay();

  // Any thread may call this.
  void write(Level level, std::string line);

 private:
  void relay();

  const decltype(Options::log) log_;
  std::mutex mutex_;  // Guards the rest.
  std::condition_variable changed_;
  std::deque<std::pair<Level, std::string>> lines_;  // The first one stays until it has been delivered.
  std::size_t dropped_ = 0;
  bool must_end_ = false;
  std::thread thread_;
};

}  // namespace quorate::rsm
