#pragma once

// Who may look at the tree, and when (design chapters 4 and 9): the replica's loop changes it alone, the client loops
// read it together. Fair by phases: a reader waits for one change at most, a change for those who read when it came.
// So neither a flood of writes nor one of reads keeps the other out.
//
// After Brandenburg and Anderson, "Spin-based reader-writer synchronization for multiprocessor real-time systems"
// (2010), the phase-fair ticket lock, for one writer; who waits sleeps.

#include <atomic>
#include <cstdint>

namespace quorate::server {

class TreeLock {
 public:
  // Without readers nothing is locked.
  explicit TreeLock(bool has_readers) : has_readers_(has_readers) {}

  // Held by the replica's loop around whatever changes tree, watches or mailboxes. Not recursive.
  class Writing {
   public:
    explicit Writing(TreeLock& lock) : lock_(lock) { lock_.begin_writing(); }
    ~Writing() { lock_.end_writing(); }
    Writing(const Writing&) = delete;
    Writing& operator=(const Writing&) = delete;

   private:
    TreeLock& lock_;
  };

  // Held by a client loop while it serves.
  class Reading {
   public:
    explicit Reading(TreeLock& lock) : lock_(lock) { lock_.begin_reading(); }
    ~Reading() { lock_.end_reading(); }
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

   private:
    TreeLock& lock_;
  };

 private:
  void begin_writing();
  void end_writing();
  void begin_reading();
  void end_reading();

  const bool has_readers_;
  // Readers that came, in units of one_reader; below them: whether a writer is there, and in which phase.
  alignas(64) std::atomic<std::uint32_t> came_{0};
  alignas(64) std::atomic<std::uint32_t> left_{0};  // Readers that left, in the same units.
  std::uint32_t phase_ = 0;                         // The writer's.
};

}  // namespace quorate::server
