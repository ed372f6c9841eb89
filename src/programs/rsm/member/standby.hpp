#pragma once

// Standby is the thread that takes a member's turns while the main thread is in the user's code. Most such
// calls are far shorter than a switch between threads, so it steps in only when it finds the same call at two checks in
// a row. The two threads never run the loop at the same time.

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <thread>

#include "support/base/generic/immovable.hpp"
#include "support/net/waker.hpp"

namespace quorate::rsm {

class Standby {
 public:
  // `turn` waits for events and takes one turn. It must not throw, and returns false if no more turns may be taken.
  // `waker` ends its wait.
  Standby(std::function<bool()> turn, net::Waker& waker);
  ~Standby();

  // While this exists, the main thread must touch nothing that a turn uses. Its destructor waits for a running turn.
  class Absence : private Immovable {
   public:
    explicit Absence(Standby& standby);
    ~Absence();

   private:
    Standby& standby_;
  };

 private:
  void watch();

  const std::function<bool()> turn_;
  net::Waker& waker_;
  std::mutex mutex_;  // Guards the rest.
  std::condition_variable changed_;
  std::uint64_t absences_ = 0;
  bool is_absent_ = false;
  bool is_turning_ = false;
  bool is_asleep_ = false;  // The member is idle, so the thread waits for the next absence.
  bool must_end_ = false;
  std::thread thread_;
};

}  // namespace quorate::rsm
