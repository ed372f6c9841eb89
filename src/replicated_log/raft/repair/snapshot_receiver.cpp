#include "replicated_log/raft/repair/snapshot_receiver.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {
namespace {

// The only empty chunk is the one at the very end, with which a leader asks how the installation is going.
Result<void> check_bounds(const SnapshotChunk& chunk) {
  const bool lies_inside = chunk.offset <= chunk.total && chunk.bytes.size() <= chunk.total - chunk.offset;
  if (chunk.total == 0 || !lies_inside || (chunk.bytes.size() == 0 && chunk.offset < chunk.total)) {
    return failure(ErrorCode::invalid, "a part of a snapshot lies outside the whole");
  }
  return {};
}

}  // namespace

Result<void> SnapshotReceiver::on_chunk(NodeId from, SnapshotChunk& chunk) {
  if (chunk.term < state_->term()) {
    outbox_->send(from, SnapshotReply{.term = state_->term(), .id = chunk.id, .offset = 0, .is_refused = true});
    return {};
  }
  ensure(chunk.term == state_->term(), "a newer term is adopted before its message is handled");
  if (Result<void> valid = check_bounds(chunk); !valid) {
    return valid;
  }
  if (Result<void> followed = roles_->follow(from); !followed) {
    return followed;
  }
  return take_chunk(chunk);
}

// A snapshot holds only committed entries, so it is as good from any server as from a leader.
Result<void> SnapshotReceiver::on_repair_chunk(NodeId from, SnapshotChunk& chunk) {
  ensure(chunk.term <= state_->term(), "a newer term is adopted before its message is handled");
  if (Result<void> valid = check_bounds(chunk); !valid) {
    return valid;
  }
  if (chunk.id.point.term > chunk.term) {
    return failure(ErrorCode::invalid, "a peer's snapshot is newer than its term");
  }
  if (!repairer_->accepts_from(from)) {
    return {};
  }
  const Index committed = state_->commit;
  Result<void> taken = take_chunk(chunk);
  if (state_->commit > committed) {
    repair_->end_fetch();  // The log already had the snapshot's last entry. The next fetch continues from there.
  }
  return taken;
}

Result<void> SnapshotReceiver::take_chunk(SnapshotChunk& chunk) {
  ensure(state_->role() == Role::follower, "only a follower receives a snapshot (RAFT-40)");
  const LogId point = chunk.id.point;
  if (point.index <= state_->commit) {
    const std::optional<Term> own = state_->log.known_term(point.index);
    if (own && *own != point.term) {
      return follower_log_->lost_commit_error(point.index);
    }
    keep_log(point);
    return {};
  }
  if (incoming_->supersedes(chunk.id)) {
    return {};
  }
  if (state_->log.holds(point)) {
    keep_log(point);
  } else {
    incoming_->add(chunk);
  }
  return {};
}

// The snapshot is not needed, but it proves that the log is committed up to `point`. The acknowledgement ends the
// leader's transfer.
void SnapshotReceiver::keep_log(LogId point) {
  ensure(point.index <= state_->commit || state_->log.holds(point), "the log has the snapshot's entries (R-607)");
  follower_log_->commit_up_to(point.index);
  if (Follower* const follower = state_->as_follower(); follower != nullptr && follower->leader != NodeId{}) {
    follower->verified = std::max(follower->verified, state_->commit);
    appends_->acknowledge();
  }
}

void SnapshotReceiver::on_stored(const SnapshotId& id, std::uint64_t offset) {
  if (!incoming_->on_stored(id, offset)) {
    return;
  }
  ensure(state_->role() != Role::leader, "a leader never receives a snapshot (RAFT-40)");
  repairer_->on_chunk_stored();
  if (!incoming_->is_complete()) {
    return;
  }
  // Appends may have brought the snapshot's entries during the transfer.
  if (state_->log.holds(id.point) || state_->commit >= id.point.index) {
    keep_log(id.point);
    return;
  }
  if (state_->role() == Role::candidate) {
    roles_->step_down();  // Abandon the pre-vote, because the log is about to be replaced.
  }
  incoming_->begin_install();
}

void SnapshotReceiver::on_installed(const SnapshotId& id, Configuration configuration, WallTime time) {
  ensure(incoming_->id() == id, "the host installs only the snapshot that the core requested");
  ensure(id.point.index > state_->commit, "an installed snapshot is ahead of the commit index (R-607)");
  incoming_->end_install();
  state_->log.reset(id.point);
  disk_->forget_entries_after(id.point.index);
  state_->commit = id.point.index;
  apply_queue_->skip_to(id.point.index);
  state_->newest_time = std::max(state_->newest_time, time);
  state_->configurations.reset(StoredConfiguration{.id = id.configuration, .configuration = std::move(configuration)});
  state_->update_electorate();
  repair_->end_fetch();
  if (Follower* const follower = state_->as_follower(); follower != nullptr && follower->leader != NodeId{}) {
    follower->verified = std::max(follower->verified, state_->commit);
    doubt_->end_if_caught_up();
    appends_->acknowledge();
  }
}

}  // namespace quorate::raft
