// Snapshots for followers that the log does not reach any more (dissertation chapter 5; ). The core moves
// the parts and decides what they mean; the shell reads, stages, verifies and installs them.

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {
namespace {

constexpr unsigned silent_rounds_max = 5;       // Election time-outs without a word before a transfer is given up,
constexpr unsigned installing_rounds_max = 60;  // and while the follower has everything and puts it in place.
constexpr std::int64_t patience_max = 16;       // Election time-outs for the answer to a part.

Result<void> check_bounds(const SnapshotChunk& chunk) {
  const bool lies_inside = chunk.offset <= chunk.total && chunk.bytes.size() <= chunk.total - chunk.offset;
  const bool is_question = chunk.bytes.size() == 0;
  if (chunk.total == 0 || !lies_inside || (is_question && chunk.offset < chunk.total)) {
    return failure(ErrorCode::invalid, "a part of a snapshot lies outside the whole");
  }
  return {};
}

}  // namespace

// ---- The leader.

void Core::begin_snapshot(Progress& peer) {
  ensure(peer.id() != config_.self, "nobody sends himself a snapshot");
  peer.become_snapshot();
  tick_snapshots(std::get<Leader>(role_));
}

void Core::tick_snapshots(Leader& leader) {
  auto under_way = static_cast<std::size_t>(std::ranges::count_if(
      leader.peers, [](const Progress& peer) { return peer.snapshot && peer.snapshot->has_begun; }));
  for (Progress& peer : leader.peers) {
    if (!peer.snapshot) {
      continue;
    }
    ensure(peer.state() == ProgressState::snapshot, "a transfer belongs to its flow (R-306)");
    SnapshotTransfer& transfer = *peer.snapshot;
    ensure(transfer.offset <= transfer.total, "a follower has at most the whole");
    if (!transfer.has_begun) {
      if (under_way == config_.limits.snapshot_sends_max) {
        continue;
      }
      ++under_way;
      transfer.has_begun = true;
      transfer.patience_us = config_.timing.election_us;
    } else if (now_ < transfer.deadline || transfer.reading) {
      continue;  // The own disk's time is no silence of the follower's.
    } else {
      ++transfer.silent_rounds;
    }
    const bool is_complete = transfer.total > 0 && transfer.offset == transfer.total;
    if (transfer.silent_rounds > (is_complete ? installing_rounds_max : silent_rounds_max)) {
      peer.become_probe();
      peer.pause();  // no tight loop; its next heartbeat's answer goes on.
      continue;
    }
    if (is_complete) {
      transfer.deadline = after_us(now_, config_.timing.election_us);
      // Asks how it stands: the answer may have been lost, or the follower has started anew since.
      send(peer.id(), SnapshotChunk{.term = hard_state_.term,
                                    .id = *transfer.id,
                                    .offset = transfer.total,
                                    .total = transfer.total,
                                    .bytes = {}});
    } else {
      // Repeated too early, a part only makes a slow link slower.
      const bool may_be_slow = transfer.silent_rounds > 0 && answers(peer);
      transfer.patience_us = patience_for_parts(may_be_slow ? transfer.patience_us : 0);
      transfer.deadline = after_us(now_, transfer.patience_us);
      transfer.rewind();
      read_snapshot(peer);
    }
  }
}

std::int64_t Core::patience_for_parts(std::int64_t one_took_us) const {
  const std::int64_t election = config_.timing.election_us;
  return std::clamp(2 * one_took_us, election, patience_max * election);
}

// One read at a time: its answer sends the part, and asks for the next while the window has room.
void Core::read_snapshot(Progress& peer) {
  SnapshotTransfer& transfer = *peer.snapshot;
  ensure(transfer.has_begun && transfer.next_offset() <= transfer.total, "parts lie inside the whole (R-605)");
  const bool is_sent = transfer.total > 0 && transfer.next_offset() == transfer.total;
  if (!transfer.reading && !is_sent && transfer.in_flight.size() < transfer.window) {
    transfer.reading = transfer.next_offset();
    snapshot_reads_.push_back(SnapshotRead{.peer = peer.id(), .id = transfer.id, .offset = *transfer.reading});
  }
}

void Core::snapshot_chunk(NodeId id, SnapshotChunk chunk) {
  if (repair_.end_read(id)) {
    chunk.term = chunk.id.sender_term = hard_state_.term;
    send(id, RepairChunk{std::move(chunk)});
    return;
  }
  Progress* peer = find_peer(id);
  if (peer == nullptr || !peer->snapshot || !peer->snapshot->reading) {
    return;  // It does not need it any more.
  }
  SnapshotTransfer& transfer = *peer->snapshot;
  chunk.term = hard_state_.term;
  chunk.id.sender_term = hard_state_.term;
  ensure(chunk.total > 0 && chunk.offset + chunk.bytes.size() <= chunk.total, "a part lies inside the whole");
  const bool goes_on = transfer.id == chunk.id;
  if (chunk.offset != (goes_on ? *transfer.reading : 0)) {
    return;  // Asked for by a transfer that has ended.
  }
  transfer.reading.reset();
  if (chunk.id.point.index <= peer->match()) {
    snapshot_unavailable(id);  // It would bring nothing; the log, read again, may.
    return;
  }
  if (!goes_on) {
    // A newer snapshot took the place of the one that was under way.
    transfer.id = chunk.id;
    transfer.total = chunk.total;
    transfer.offset = 0;
    transfer.in_flight.clear();
  }
  if (chunk.offset == transfer.next_offset()) {  // Otherwise the follower has said meanwhile what it wants.
    if (transfer.in_flight.empty()) {
      transfer.sent = transfer.silent_rounds == 0 ? now_ : transfer.sent;
      transfer.deadline = after_us(now_, transfer.patience_us);
    }
    transfer.in_flight.push_back(chunk.offset + chunk.bytes.size());
    send(id, std::move(chunk));
  }
  read_snapshot(*peer);
}

void Core::snapshot_unavailable(NodeId id) {
  ensure(id != config_.self, "nobody sends himself a snapshot");
  Progress* peer = repair_.end_read(id) ? nullptr : find_peer(id);
  if (peer != nullptr && peer->state() == ProgressState::snapshot) {
    peer->become_probe();
    peer->pause();
  }
}

Result<void> Core::on(NodeId from, const SnapshotReply& reply) {
  Progress* peer = reply.term == hard_state_.term ? find_peer(from) : nullptr;
  if (peer == nullptr) {
    return {};
  }
  peer->heard = now_;
  if (!peer->snapshot || peer->snapshot->id != reply.id) {
    return {};
  }
  if (reply.is_refused) {
    peer->become_probe();
    peer->pause();
    return {};
  }
  SnapshotTransfer& transfer = *peer->snapshot;
  if (reply.offset > transfer.total) {
    return failure(ErrorCode::invalid, "a peer wants more of a snapshot than there is");
  }
  ensure(transfer.has_begun, "only what was begun is answered (R-009)");
  if (reply.offset == transfer.offset) {
    return {};  // A part came twice: the one that it wants is on its way, or will be missed at the deadline.
  }
  transfer.silent_rounds = 0;
  transfer.patience_us = patience_for_parts(elapsed_us(transfer.sent, now_));
  // the receiver's offset rules; it may have lost what it had.
  if (reply.offset < transfer.offset) {
    transfer.rewind();
  } else if (!transfer.has_lost) {
    transfer.window = std::min(transfer.window + 1, config_.limits.snapshot_parts_max);
  }
  transfer.offset = reply.offset;
  std::erase_if(transfer.in_flight, [&reply](std::uint64_t end) { return end <= reply.offset; });
  transfer.sent = transfer.in_flight.empty() ? transfer.sent : now_;
  transfer.deadline = after_us(now_, transfer.patience_us);
  read_snapshot(*peer);
  return {};
}

Index Core::first_needed(Index otherwise) const {
  Index first = otherwise;
  for (const Progress& peer : peers()) {
    // Who is sent a snapshot goes on behind that one; were the log gone by then, it would need the next one, and so on.
    const bool has_snapshot = peer.snapshot && peer.snapshot->id;
    const bool has_spoken = raw(peer.match()) > 0;  // Else it is asked for what it had last, or whatever it has.
    const Index lacked = has_snapshot ? next(peer.snapshot->id->point.index)
                         : has_spoken ? next(peer.match())
                                      : peer.next_index();
    ensure(raw(lacked) > 0, "a log begins with the index 1");
    first = answers(peer) ? std::min(first, lacked) : first;
  }
  return first;
}

// ---- The follower.

Result<void> Core::on(NodeId from, SnapshotChunk& chunk) {
  if (chunk.term < hard_state_.term) {
    send(from, SnapshotReply{.term = hard_state_.term, .id = chunk.id, .offset = 0, .is_refused = true});
    return {};
  }
  if (Result<void> valid = check_bounds(chunk); !valid) {
    return valid;
  }
  if (Result<void> followed = follow(from, chunk.term); !followed) {
    return followed;
  }
  return take_chunk(chunk);
}

// a snapshot holds only what is committed, so any server's will do.
Result<void> Core::on(NodeId from, RepairChunk& chunk) {
  ensure(chunk.part.term <= hard_state_.term, "admit() has adopted the term");
  if (Result<void> valid = check_bounds(chunk.part); !valid) {
    return valid;
  }
  if (chunk.part.id.point.term > chunk.part.term) {
    return failure(ErrorCode::invalid, "a peer's snapshot is newer than its term");
  }
  if (!is_repairing() || !repair_.is_fetching_from(from)) {
    return {};
  }
  const Index before = commit_;
  Result<void> taken = take_chunk(chunk.part);
  if (commit_ > before) {
    repair_.end_fetch();  // The log has that snapshot's last entry, and the next fetch goes on from there.
  }
  return taken;
}

Result<void> Core::take_chunk(SnapshotChunk& chunk) {
  ensure(role() == Role::follower, "only a follower takes a snapshot (RAFT-40)");
  if (chunk.id.point.index <= commit_) {
    const std::optional<Term> own = log_.known_term(chunk.id.point.index);
    if (own && *own != chunk.id.point.term) {
      return lost(chunk.id.point.index);  // R-607, K-81.
    }
    pass_snapshot(chunk.id.point);
    return {};
  }
  // A part of an older one comes late, or the leader has lost the newer one: then that is silent from now on.
  const bool is_late =
      incoming_ && chunk.id < incoming_->id && elapsed_us(incoming_->heard, now_) < config_.timing.election_us;
  if (is_late || (incoming_ && incoming_->is_installing)) {
    return {};
  }
  if (log_.holds(chunk.id.point)) {
    pass_snapshot(chunk.id.point);
    return {};
  }
  if (!incoming_ || incoming_->id != chunk.id) {
    incoming_ = Incoming{.id = chunk.id, .total = chunk.total};
  }
  incoming_->heard = now_;
  std::vector<std::uint64_t>& writing = incoming_->writing;
  const bool is_next = chunk.offset == (writing.empty() ? incoming_->stored : writing.back());
  if (!is_next || chunk.total != incoming_->total || chunk.bytes.size() == 0 ||
      writing.size() >= config_.limits.snapshot_parts_max) {
    if (writing.empty()) {
      reply_snapshot(false);  // Otherwise the end of the write does.
    }
    return {};
  }
  ensure(!incoming_->is_installing, "nothing is added to what is being installed (R-605)");
  writing.push_back(chunk.offset + chunk.bytes.size());
  snapshot_writes_.push_back(
      SnapshotWrite{.id = chunk.id, .offset = chunk.offset, .total = chunk.total, .bytes = std::move(chunk.bytes)});
  return {};
}

// the log has come as far as that snapshot, if not all of it to the disk. What is here stays, and the leader
// learns how far this server is.
void Core::pass_snapshot(LogId point) {
  ensure(point.index <= commit_ || log_.holds(point), "a snapshot is passed over for the log's sake (R-607)");
  advance_commit_to(point.index);
  auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader != NodeId{}) {
    follower->verified = std::max(follower->verified, commit_);
    acknowledge(*follower);
  }
}

void Core::reply_snapshot(bool is_refused) {
  ensure(incoming_.has_value() && incoming_->stored <= incoming_->total, "an answer is about what comes in");
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader != NodeId{}) {
    send(follower->leader,
         SnapshotReply{
             .term = hard_state_.term, .id = incoming_->id, .offset = incoming_->stored, .is_refused = is_refused});
  }
}

void Core::snapshot_stored(const SnapshotId& id, std::uint64_t offset) {
  if (!incoming_ || incoming_->id != id || incoming_->writing.empty() || incoming_->writing.front() != offset) {
    return;  // Of a transfer before this one: the disk is slow, and may have to write the same parts again.
  }
  ensure(offset > incoming_->stored && offset <= incoming_->total, "a part was added");
  incoming_->stored = offset;
  incoming_->writing.erase(incoming_->writing.begin());
  reply_snapshot(false);
  if (repair_.fetch()) {
    repair_.note_progress(commit_, now_);
  }
  if (offset < incoming_->total) {
    if (repair_.fetch()) {
      request_repair(LogId{});
    }
    return;
  }
  if (log_.holds(id.point) || commit_ >= id.point.index) {
    pass_snapshot(id.point);
    return;
  }
  ensure(id.point.index > commit_, "a snapshot never takes back what is committed here (R-607)");
  if (role() == Role::candidate) {
    become_follower(hard_state_.term, NodeId{});  // it only asked for pre-votes.
  }
  incoming_->is_installing = true;
  snapshot_install_ = id;
}

void Core::snapshot_installed(const SnapshotId& id, Configuration configuration, WallTime time) {
  ensure(incoming_ && incoming_->is_installing && incoming_->id == id, "what was asked for is installed");
  ensure(id.point.index > commit_, "a snapshot never takes back what is committed here (R-607)");
  log_.reset(id.point);
  for (Pending& pending : pending_) {
    pending.last = std::min(pending.last, id.point.index);
  }
  commit_ = id.point.index;
  handed_out_ = id.point.index;
  applied_ = id.point.index;
  newest_time_ = std::max(newest_time_, time);
  configurations_.reset(StoredConfiguration{.id = id.configuration, .configuration = std::move(configuration)});
  configuration_changed();
  incoming_.reset();
  repair_.end_fetch();
  release_reads();
  auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader != NodeId{}) {
    follower->verified = std::max(follower->verified, commit_);
    end_doubt(*follower);
    acknowledge(*follower);
  }
}

void Core::snapshot_failed(const SnapshotId& id) {
  ensure(!incoming_ || incoming_->stored <= incoming_->total, "no more comes than there is (R-605)");
  if (incoming_ && incoming_->id == id) {
    reply_snapshot(true);
    incoming_.reset();
  }
}

}  // namespace quorate::raft
