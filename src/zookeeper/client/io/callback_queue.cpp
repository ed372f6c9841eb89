#include "zookeeper/client/io/callback_queue.hpp"

#include <utility>

namespace quorate::client {

void CallbackQueue::push(Task task) {
  std::unique_lock lock(mutex_);
  if (has_stopped_) {
    return;
  }
  tasks_.push_back(std::move(task));
  if (!is_held_) {
    lock.unlock();
    wake_.notify_one();
  }
}

void CallbackQueue::push_event(Task task) {
  events_.fetch_add(1, std::memory_order_relaxed);
  push([this, task = std::move(task)]() mutable {
    events_.fetch_sub(1, std::memory_order_relaxed);
    task();
  });
}

void CallbackQueue::hold() {
  const std::lock_guard lock(mutex_);
  is_held_ = true;
}

void CallbackQueue::release() {
  std::unique_lock lock(mutex_);
  is_held_ = false;
  if (!tasks_.empty()) {
    lock.unlock();
    wake_.notify_one();
  }
}

void CallbackQueue::run() {
  thread_ = std::this_thread::get_id();
  std::vector<Task> batch;
  for (;;) {
    {
      std::unique_lock lock(mutex_);
      wake_.wait(lock, [this] { return !tasks_.empty() || is_stopping_; });
      if (tasks_.empty()) {
        has_stopped_ = true;
        return;
      }
      batch.swap(tasks_);
    }
    for (Task& task : batch) {
      std::exchange(task, nullptr)();
    }
    batch.clear();
  }
}

void CallbackQueue::stop() {
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  wake_.notify_one();
}

}  // namespace quorate::client
