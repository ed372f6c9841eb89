#include "simulation/sim/checkers/ignored_events.hpp"

#include <variant>

namespace quorate::sim {

void count_ignored_write(Judges& judges, raft::Role role, bool has_hard_state, std::span<const raft::Entry> entries) {
  if (has_hard_state) {
    judges.excuses("I-102", judges.unless_loss_accepted());
  }
  if (role == raft::Role::leader) {
    judges.excuses("I-103", judges.unless_loss_accepted());
  }
  for (const raft::Entry& entry : entries) {
    judges.excuses("I-104", judges.unless_loss_accepted());
    if (entry.kind == raft::EntryKind::configuration) {
      judges.excuses("I-108", judges.unless_loss_accepted());
      if (role == raft::Role::leader) {
        judges.excuses("R-403", judges.unless_loss_accepted());
        judges.excuses("R-406", judges.unless_loss_accepted());
      }
    }
  }
}

void count_ignored_message(Judges& judges, const raft::Message& message) {
  judges.excuses("I-106", judges.unless_loss_accepted());
  const auto* const reply = std::get_if<raft::AppendReply>(&message);
  if (reply != nullptr && !reply->is_accepted) {
    judges.excuses("I-404", judges.unless_loss_accepted());
  } else if (std::holds_alternative<raft::VoteRequest>(message)) {
    judges.excuses("R-402", judges.unless_loss_accepted());
  } else if (std::holds_alternative<raft::TimeoutNow>(message)) {
    judges.excuses("R-501", judges.unless_loss_accepted());
  }
}

}  // namespace quorate::sim
