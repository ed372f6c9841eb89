#include "programs/rsm/simulation/task_faults.hpp"

#include <algorithm>
#include <variant>

namespace quorate::rsm {

std::int64_t TaskFaults::draw_duration_us(const UserTask& task, Index entry, bool leads) {
  using enum TaskPlan::Kind;
  constexpr std::uint64_t slow_entry_interval = 64;
  const bool is_slow_entry = entry != Index{} && raw(entry) % slow_entry_interval == 0;
  std::int64_t duration_us = 0;
  if (is_slow_entry && (plan_.kind == equally_slow || (plan_.kind == stuck_leader && leads))) {
    duration_us = (2 * stall_us()) + prng_.between(0, stall_us() / 8);
  } else if (std::holds_alternative<UserTask::Load>(task.work)) {
    duration_us = draw_load_us();
  } else if (plan_.kind == random && prng_.chance(1, std::holds_alternative<UserTask::Save>(task.work) ? 4 : 30)) {
    const std::int64_t longest_us = prng_.chance(1, 16) ? 2 * stall_us() : stall_us() / 32;
    duration_us = prng_.between(1, longest_us);
  }
  return std::max<std::int64_t>(0, std::min(duration_us, left_us()));
}

std::int64_t TaskFaults::draw_load_us() {
  const bool is_slow = plan_.kind == TaskPlan::Kind::random && left_us() > 0 && prng_.chance(1, 3);
  return is_slow ? std::min(prng_.between(1, 2 * stall_us()), left_us()) : 0;
}

bool TaskFaults::draw_exception() {
  return plan_.kind == TaskPlan::Kind::random && around_.knobs.fatal_per_mille > 0 && left_us() > 0 &&
         prng_.chance(1, 50);
}

bool TaskFaults::draw_failed_save() {
  return plan_.kind == TaskPlan::Kind::random && left_us() > 0 && prng_.chance(1, 12);
}

bool TaskFaults::requires_handover(std::int64_t duration_us) const {
  return plan_.kind == TaskPlan::Kind::stuck_leader && duration_us >= 2 * stall_us();
}

}  // namespace quorate::rsm
