#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <stop_token>

namespace quorate::server {

// Waits for `interval` and returns true, or returns false as soon as the thread is asked to stop.
[[nodiscard]] inline bool pause_unless_stopped(const std::stop_token& stop, std::chrono::milliseconds interval) {
  std::mutex mutex;
  std::unique_lock lock(mutex);
  return !std::condition_variable_any().wait_for(lock, stop, interval, [&stop] { return stop.stop_requested(); });
}

}  // namespace quorate::server
