#pragma once

// The reader-writer lock of the tree (design chapters 4 and 9). The replica's loop is the only writer, and the client
// loops are the readers. A reader waits for at most one write, and the writer waits only for the readers that arrived
// before it, so neither side can starve the other.
//
// This is the phase-fair ticket lock of Brandenburg and Anderson, "Spin-based reader-writer synchronization for
// multiprocessor real-time systems" (2010), reduced to one writer. Waiting threads sleep instead of spinning.

#include <atomic>
#include <cstdint>

#include "support/base/generic/immovable.hpp"

namespace quorate::server {

class TreeLock {
 public:
  // If `has_readers` is false, there are no reader threads, and the writer skips locking.
  explicit TreeLock(bool has_readers) : has_readers_(has_readers) {}

  // Held by the replica's loop while it changes the tree, the watches or the mailboxes. Not recursive.
  class Writing : private Immovable {
   public:
    explicit Writing(TreeLock& lock) : lock_(lock) { lock_.begin_writing(); }
    ~Writing() { lock_.end_writing(); }

   private:
    TreeLock& lock_;
  };

  // Held by a client loop while it serves.
  class Reading : private Immovable {
   public:
    explicit Reading(TreeLock& lock) : lock_(lock) { lock_.begin_reading(); }
    ~Reading() { lock_.end_reading(); }

   private:
    TreeLock& lock_;
  };

 private:
  void begin_writing();
  void end_writing();
  void begin_reading();
  void end_reading();

  const bool has_readers_;
  // Counts the readers that have arrived, in units of one_reader. The two low bits hold the writer's presence and
  // phase.
  alignas(64) std::atomic<std::uint32_t> came_{0};
  alignas(64) std::atomic<std::uint32_t> left_{0};  // Readers that left, in the same units.
  std::uint32_t phase_ = 0;                         // Used only by the writer.
};

}  // namespace quorate::server
