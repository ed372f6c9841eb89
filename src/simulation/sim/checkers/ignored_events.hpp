#pragma once

// After an accepted loss, Judges ignores writes and messages. These functions count each one as excused for the rules
// that it would have been checked against.

#include <span>

#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {

void count_ignored_write(Judges& judges, raft::Role role, bool has_hard_state, std::span<const raft::Entry> entries);
void count_ignored_message(Judges& judges, const raft::Message& message);

}  // namespace quorate::sim
