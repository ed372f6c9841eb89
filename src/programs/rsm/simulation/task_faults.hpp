#pragma once

// TaskFaults decides which calls of the user's code take simulated time at one member, and which of them fail.

#include <cstdint>

#include "programs/rsm/machine/user_task.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "support/base/prng.hpp"

namespace quorate::rsm {

struct TaskPlan {
  enum class Kind : std::uint8_t {
    none,
    equally_slow,  // Some commands are slow at all members. Nothing else goes wrong, so the leader must stay.
    stuck_leader,  // Some commands are slow at the leader only. Nothing else goes wrong, so it must hand over.
    random,        // Any task may be slow or fail, among the other faults.
  };
  Kind kind = Kind::none;
  MonoTime end{};  // No task is slow or fails after this time.
};

class TaskFaults {
 public:
  TaskFaults(const sim::Surroundings& around, TaskPlan plan, std::uint64_t seed)
      : around_(around), plan_(plan), prng_(seed) {}

  // The members' stall timeout, which is short enough to pass several times in a run.
  [[nodiscard]] std::int64_t stall_us() const { return 2 * around_.knobs.timing.election_us; }
  // Returns 0 for most calls. `entry` is the one that the task has just applied, or 0.
  [[nodiscard]] std::int64_t draw_duration_us(const UserTask& task, Index entry, bool leads);
  // The time that a load of the leader's snapshot takes.
  [[nodiscard]] std::int64_t draw_load_us();
  // Returns whether a slow task ends with an exception, which stops its member.
  [[nodiscard]] bool draw_exception();
  [[nodiscard]] bool draw_failed_save();
  // Returns whether a leader must have handed over by the end of a task of this length.
  [[nodiscard]] bool requires_handover(std::int64_t duration_us) const;

 private:
  [[nodiscard]] std::int64_t left_us() const { return elapsed_us(around_.scheduler.now(), plan_.end); }

  sim::Surroundings around_;
  TaskPlan plan_;
  Prng prng_;
};

}  // namespace quorate::rsm
