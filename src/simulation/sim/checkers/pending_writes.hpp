#pragma once

// A checker's model of the writes that a server has begun, and that are not known to be durable yet. They reach the
// disk in their order, with the one exception that take_early_vote() describes.

#include <boost/container/small_vector.hpp>
#include <deque>
#include <optional>

#include "replicated_log/raft/common/types.hpp"
#include "simulation/sim/checkers/log_model.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

struct PendingWrite {
  raft::PersistToken token{};
  std::optional<raft::HardState> hard_state;
  Index first{};
  boost::container::small_vector<Position, 1> entries;
};
using PendingWrites = std::deque<PendingWrite>;

// Moves the oldest write into the model of the disk.
void land_oldest(PendingWrites& writes, raft::HardState& hard_state, LogModel& log);

// If a flush holds a server's vote for itself and entries of that term, the vote is written before all of its entries
// . Returns whether `recovered` is such a vote. If so, it and the earlier hard states are removed from `writes`.
[[nodiscard]] bool take_early_vote(PendingWrites& writes, NodeId self, const raft::HardState& recovered);

}  // namespace quorate::sim
