#pragma once

#include <condition_variable>
#include <mutex>

namespace quorate::client {

// Lets one thread wait for another, once. Unlike with std::latch, the waiter may destroy it as soon as it has woken.
class Latch {
 public:
  void open() {
    const std::lock_guard lock(mutex_);
    is_open_ = true;
    opened_.notify_one();
  }
  void wait() {
    std::unique_lock lock(mutex_);
    opened_.wait(lock, [this] { return is_open_; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable opened_;
  bool is_open_ = false;
};

}  // namespace quorate::client
