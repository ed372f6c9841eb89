#include "programs/rsm/member/log_relay.hpp"

#include <chrono>
#include <fmt/format.h>

#include "programs/rsm/member/member_thread.hpp"

namespace quorate::rsm {

LogRelay::LogRelay(decltype(Options::log) log)
    : log_(std::move(log)), thread_(start_member_thread("rsm-log", [this] { relay(); })) {}

LogRelay::~LogRelay() {
  {
    const std::scoped_lock lock(mutex_);
    must_end_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

void LogRelay::write(Level level, std::string line) {
  std::unique_lock lock(mutex_);
  if (lines_.size() >= lines_max) {
    ++dropped_;
    return;
  }
  if (dropped_ > 0) {
    lines_.emplace_back(Level::warning, fmt::format("{} lines were dropped, because Options::log was slow or threw",
                                                    std::exchange(dropped_, 0)));
  }
  lines_.emplace_back(level, std::move(line));
  changed_.notify_all();
  // A log that keeps up gets the line before the member goes on, so that it is not lost if the program then exits.
  if (lines_.size() == 1) {
    changed_.wait_for(lock, std::chrono::milliseconds(1), [this] { return lines_.empty(); });
  }
}

void LogRelay::relay() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [this] { return !lines_.empty() || must_end_; });
    if (lines_.empty()) {
      return;
    }
    const auto [level, line] = std::move(lines_.front());
    lock.unlock();
    bool has_thrown = false;
    try {
      log_(level, line);
    } catch (...) {
      has_thrown = true;
    }
    lock.lock();
    dropped_ += has_thrown ? 1U : 0U;
    lines_.pop_front();
    changed_.notify_all();
  }
}

}  // namespace quorate::rsm
