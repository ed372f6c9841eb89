#include "replicated_log/raft/repair/repairer.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void Repairer::begin(Loss loss) {
  ensure(doubt_->is_active(), "a server that repairs its log is in doubt (R-125)");
  repair_->begin(std::move(loss), state_->last_request_id);
  take_salvage();
  end_if_complete();
  if (repair_->is_active()) {
    leave_own_term();
  }
}

// This server may have led the current term, and announced entries as flushed that it has now lost (see EarlyCommit).
// A follower could commit those entries even after reporting to a survey that it lacks them. Starting a new term
// voids the announcements, because every server adopts that term before it answers the second round.
void Repairer::leave_own_term() {
  if (doubt_->may_have_led()) {
    roles_->become_follower(next(state_->term()), NodeId{});
  }
}

bool Repairer::is_leaderless() const {
  ensure(!repair_->is_active() || state_->role() == Role::follower, "a damaged server does not campaign (R-125)");
  return repair_->is_active() && state_->leader() == NodeId{} && !incoming_->is_installing();
}

void Repairer::tick() {
  if (!is_leaderless()) {
    return;
  }
  ensure(doubt_->is_active(), "a server that repairs its log is in doubt (R-125)");
  take_salvage();  // A leader or a snapshot may have filled the gap before the salvaged entries.
  for (const NodeId peer : repair_->take_due(state_->configurations.newest(), state_->self(), state_->now)) {
    outbox_->send(peer, own_report(repair_->attempt(), true));
  }
  const NodeId previous_source = repair_->last_source();
  if (repair_->begin_fetch(state_->log.last(), state_->commit, state_->now)) {
    if (repair_->last_source() != previous_source) {
      incoming_->discard();  // Another peer's snapshot is a different file, so the download cannot be resumed.
    }
    // The fetch starts at the commit index and not at the end of the log. A lost write may have overwritten uncommitted
    // entries. Without that write, those outdated entries are in the log again, and may differ from the peer's.
    request(LogId{.term = *state_->log.term_at(state_->commit), .index = state_->commit});
  }
  end_if_complete();
}

// The end of a repair is recorded on disk, and a later start trusts the log. So the log has to be durable first.
void Repairer::end_if_complete() {
  if (!repair_->is_active() || state_->log.durable() < state_->log.last().index) {
    return;
  }
  ensure(state_->role() == Role::follower, "a damaged server does not campaign (R-125)");
  if (repair_->is_complete(state_->log.last(), state_->commit, state_->configurations.newest(), state_->self())) {
    if (repair_->fetch()) {
      incoming_->discard();
    }
    doubt_->end_repair();
  }
}

// ---- The survey.

// A leader does not answer, because it may still count an acknowledgement that the asking server gave before the
// damage. A follower that hears a leader does not answer either, as that leader will repair the asking server.
void Repairer::on_report(NodeId from, const LogReport& report) {
  ensure(report.term <= state_->term(), "a newer term is adopted before its message is handled");
  if (report.is_inquiry && state_->role() != Role::leader && !stickiness_->ignores(from)) {
    leave_own_term();
    outbox_->send(from, own_report(report.attempt, false));
  }
  if (repair_->is_active()) {
    repair_->note(from, report, state_->configurations.newest(), state_->self(), state_->now);
  }
}

LogReport Repairer::own_report(std::uint64_t attempt, bool is_inquiry) const {
  ensure(state_->role() != Role::leader, "a leader does not answer a survey (R-125)");
  LogReport own{.term = state_->term(),
                .attempt = attempt,
                .incarnation = state_->incarnation(),
                .last = state_->log.last(),
                .commit = state_->commit,
                .ceiling = doubt_->may_vouch() ? state_->log.last() : unbounded,
                .configuration = state_->configurations.effective_id(),
                .is_inquiry = is_inquiry};
  if (repair_->is_active()) {
    own.ceiling = std::max(own.ceiling, repair_->ceiling());
    own.configuration = std::max(own.configuration, repair_->configuration());
  }
  return own;
}

// ---- Taking entries.

void Repairer::take_salvage() {
  ensure(repair_->is_active(), "salvaged entries are used only during a repair");
  while (const std::optional<RepairEntries> found = repair_->take_salvage(state_->log, state_->commit)) {
    if (found->last.term <= state_->term()) {
      (void)merge(*found);  // Entries that do not fit were replaced by a later leader, and are dropped.
    }
  }
}

// Merges the entries of `found` into this log, and returns whether the log now holds them.
//
// The sender is not a leader, so its entries do not always win a conflict. They replace entries here only if a leader
// could have done the same: if they are committed, or if the sender's log is more up to date than this one.
Result<bool> Repairer::merge(const RepairEntries& found) {
  const AppendRequest& part = found.part;
  const Log& log = state_->log;
  ensure(part.term <= state_->term(), "no entry is newer than the current term (I-103)");
  if ((part.previous.index >= state_->commit && !log.holds(part.previous)) || follower_log_->find_lost_commit(part)) {
    return false;
  }
  if (const Entries added = follower_log_->new_part_of(part.entries); !added.empty()) {
    const Index first = added.front().index;
    const bool may_replace =
        first > state_->as_follower()->verified && (found.last > log.last() || first <= part.commit);
    if ((first <= log.last().index && !may_replace) || follower_log_->goes_back_in_time(added.front())) {
      return false;
    }
    if (const Result<void> merged = follower_log_->merge(added); !merged) {
      return std::unexpected(merged.error());
    }
  }
  follower_log_->commit_up_to(std::min(part.commit, Index{raw(part.previous.index) + part.entries.size()}));
  return true;
}

void Repairer::request(LogId after) {
  ensure(repair_->fetch().has_value(), "a repair request is sent only during a fetch");
  outbox_->send(
      repair_->fetch()->source,
      RepairRequest{
          .term = state_->term(), .after = after, .snapshot = incoming_->id(), .offset = incoming_->stored_bytes()});
}

Result<void> Repairer::on_entries(NodeId from, const RepairEntries& found) {
  const AppendRequest& part = found.part;
  ensure(part.term <= state_->term(), "a newer term is adopted before its message is handled");
  if (!is_well_formed(part)) {
    return failure(ErrorCode::invalid, "a peer's entries for a repair are inconsistent (R-301)");
  }
  if (!accepts_from(from) || apply_queue_->has_backlog()) {
    return {};
  }
  const Result<bool> is_merged = merge(found);
  if (!is_merged) {
    return std::unexpected(is_merged.error());
  }
  if (!*is_merged) {
    return {};  // The fetch times out, and the next one tries another peer.
  }
  const LogId end = part.entries.empty() ? part.previous
                                         : LogId{.term = part.entries.back().term, .index = part.entries.back().index};
  const bool has_advanced = end.index > repair_->fetch()->reached;
  if (has_advanced) {
    repair_->note_progress(end.index, state_->now);
  }
  if (end.index >= found.last.index) {
    repair_->end_fetch();
    take_salvage();
  } else if (has_advanced) {
    request(end);  // A duplicate reply must not cause a request, or all later requests would be duplicated too.
  }
  return {};
}

void Repairer::on_chunk_stored() {
  ensure(incoming_->id().has_value(), "a stored chunk belongs to the incoming snapshot");
  if (!repair_->fetch()) {
    return;
  }
  repair_->note_progress(state_->commit, state_->now);
  if (!incoming_->is_complete()) {
    request(LogId{});
  }
}

}  // namespace quorate::raft
