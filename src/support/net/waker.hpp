#pragma once

// An eventfd with which any thread can wake a loop or another thread. Several wakes before a drain count as one.

#include "support/net/descriptor.hpp"

namespace quorate::net {

class Waker {
 public:
  // Throws std::system_error if the process has no descriptor left.
  Waker();

  void wake();   // Any thread may call this.
  void drain();  // The owner calls this when the poller reports number() as readable.
  void wait();   // Sleeps until woken, and then drains. It is for threads without a poller.
  [[nodiscard]] int number() const { return event_.number(); }

 private:
  Descriptor event_;
};

}  // namespace quorate::net
