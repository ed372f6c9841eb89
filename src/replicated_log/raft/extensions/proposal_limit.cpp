#include "replicated_log/raft/extensions/proposal_limit.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void ProposalLimit::begin() {
  ensure(is_empty(), "only a leader counts uncommitted proposals (R-317)");
  for (Index index = next(state_->commit); index <= state_->log.last().index; index = next(index)) {
    if (const Entry& entry = state_->log.at(index); entry.kind == EntryKind::command) {
      bytes_ += sizeof(Entry) + entry.command.size();
      ++entries_;
    }
  }
}

void ProposalLimit::end() {
  bytes_ = 0;
  entries_ = 0;
}

bool ProposalLimit::take(std::span<const Blob> commands) {
  ensure(entries_ == 0 || state_->commit < state_->log.last().index, "the counted commands are in the log (R-317)");
  std::size_t cost = 0;
  for (const Blob& command : commands) {
    cost += sizeof(Entry) + command.size();
  }
  const Limits& limits = state_->limits();
  const bool fits =
      bytes_ + cost <= limits.uncommitted_bytes_max && entries_ + commands.size() <= limits.uncommitted_entries_max;
  if (!fits && entries_ > 0) {
    return false;
  }
  bytes_ += cost;
  entries_ += commands.size();
  return true;
}

void ProposalLimit::release_up_to(Index index) {
  for (Index each = next(state_->commit); each <= index; each = next(each)) {
    if (const Entry& entry = state_->log.at(each); entry.kind == EntryKind::command) {
      ensure(entries_ > 0, "every committed command was counted as uncommitted (R-317)");
      bytes_ -= sizeof(Entry) + entry.command.size();
      --entries_;
    }
  }
}

ProposalRoom ProposalLimit::room() const {
  ensure(state_->role() == Role::leader, "only a leader takes proposals");
  const Limits& limits = state_->limits();
  return {limits.uncommitted_bytes_max - std::min(limits.uncommitted_bytes_max, bytes_),
          limits.uncommitted_entries_max - std::min(limits.uncommitted_entries_max, entries_), entries_ == 0};
}

}  // namespace quorate::raft
