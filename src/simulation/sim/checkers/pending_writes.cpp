#include "simulation/sim/checkers/pending_writes.hpp"

#include <algorithm>
#include <iterator>

namespace quorate::sim {

void land_oldest(PendingWrites& writes, raft::HardState& hard_state, LogModel& log) {
  const PendingWrite& write = writes.front();
  hard_state = write.hard_state.value_or(hard_state);
  Index index = write.first;
  for (const Position& position : write.entries) {
    log.put(index, position);
    index = next(index);
  }
  writes.pop_front();
}

bool take_early_vote(PendingWrites& writes, NodeId self, const raft::HardState& recovered) {
  const auto vote = std::ranges::find(writes, std::optional(recovered), &PendingWrite::hard_state);
  const auto has_entry_of_term = [&recovered](const PendingWrite& write) {
    return !write.entries.empty() && write.entries.back().term == recovered.term;
  };
  if (recovered.vote != self || std::none_of(vote, writes.end(), has_entry_of_term)) {
    return false;
  }
  std::for_each(writes.begin(), std::next(vote), [](PendingWrite& write) { write.hard_state.reset(); });
  return true;
}

}  // namespace quorate::sim
