#pragma once

// A queue that moves values to its owner's thread. The owner takes them in batches, with one wake-up per batch.

#include <mutex>
#include <utility>
#include <vector>

#include "support/net/waker.hpp"

namespace quorate::net {

template <class T>
class Mailbox {
 public:
  // Any thread may call this. It wakes the owner only if the queue was empty.
  void post(T value) {
    bool first = false;
    {
      const std::lock_guard lock(mutex_);
      first = values_.empty();
      values_.push_back(std::move(value));
    }
    if (first) {
      waker_.wake();
    }
  }

  // Replaces `into` with everything posted so far, in order, and reuses its memory for the next batch. Only the owner
  // may call this.
  void take_all(std::vector<T>& into) {
    into.clear();
    const std::lock_guard lock(mutex_);
    std::swap(values_, into);
  }

  [[nodiscard]] Waker& waker() { return waker_; }

 private:
  std::mutex mutex_;
  std::vector<T> values_;
  Waker waker_;
};

}  // namespace quorate::net
