#pragma once

// The queue of the callback thread. Any thread may push.

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <thread>
#include <vector>

#include "zookeeper/client/scope.hpp"

namespace quorate::client {

class CallbackQueue {
 public:
  explicit CallbackQueue(std::size_t events_max) : events_max_(events_max) {}

  // After stop() has taken effect, a task is dropped.
  void push(Task task);
  // Like push(), but the task counts towards is_backlogged(). Results of calls use push(), as they have their own
  // limit.
  void push_event(Task task);
  [[nodiscard]] bool is_backlogged() const { return events_.load(std::memory_order_relaxed) >= events_max_; }

  // Between hold() and release(), pushes do not wake the callback thread, so it is woken only once per iteration of the
  // I/O loop.
  void hold();
  void release();

  // The callback thread's body. It returns after stop(), when all tasks have run.
  void run();
  void stop();
  [[nodiscard]] bool is_own_thread() const { return thread_.load() == std::this_thread::get_id(); }

 private:
  std::size_t events_max_;
  std::atomic<std::size_t> events_{0};
  std::atomic<std::thread::id> thread_{};

  std::mutex mutex_;
  std::condition_variable wake_;
  std::vector<Task> tasks_;
  bool is_held_ = false;
  bool is_stopping_ = false;
  bool has_stopped_ = false;
};

}  // namespace quorate::client
