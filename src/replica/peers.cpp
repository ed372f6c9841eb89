// What peers and the disk say, and what servers tell each other beside the log: whom they heard, and what their
// state is.

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "raft/quorum.hpp"
#include "replica/replica_state.hpp"
#include "wire/entry_check.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t touches_a_message = 4096;  // Heartbeats wait behind them.
constexpr std::int64_t mark_interval_us = 100'000;
constexpr std::int64_t lag_report_us = 250'000;
constexpr std::size_t marks_max = 256;  // Enough for the longest half of a session's timeout.

}  // namespace

Result<void> Replica::step(NodeId from, wire::PeerMessage&& message) {
  State& state = *state_;
  if (state.divergence) {
    return {};
  }
  return std::visit([&state, from](auto&& content) { return state.on(from, std::forward<decltype(content)>(content)); },
                    std::move(message));
}

// S-301, R-316: what this binary could not apply is refused before it is in the log, and so never acknowledged.
Result<void> Replica::State::on(NodeId from, raft::Message&& message) {
  if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    for (const raft::Entry& entry : append->entries) {
      if (const Result<wire::EntryFacts> facts = wire::check_entry(entry, identities); !facts) {
        return std::unexpected(facts.error());
      }
    }
  }
  // A follower begins to serve when its first read index is confirmed.
  if (const auto* read = std::get_if<raft::ReadRequest>(&message); read != nullptr && is_forming) {
    const raft::ReadReply refusal{.term = core.term(), .attempt = read->attempt, .index = {}, .is_refused = true};
    outbox.push_back(wire::PeerEnvelope{.to = from, .message = raft::Message(refusal)});
    return {};
  }
  if (disk_space != DiskSpace::enough && !has_room_for(message)) {
    return {};  // The leader asks again.
  }
  Result<void> taken = core.step(from, std::move(message));
  if (!taken && taken.error().code == ErrorCode::diverged) {
    divergence = std::move(taken.error().message);
    return {};
  }
  return taken;
}

// a write that does not fit stands in the way of the votes behind it. Where most disks are full nobody could
// lead then, and all reads would end with the writes. So the last room is kept, for entries that go on.
bool Replica::State::has_room_for(raft::Message& message) {
  if (std::holds_alternative<raft::TimeoutNow>(message)) {
    return false;  // Whoever hands over looks for somebody who has.
  }
  auto* append = std::get_if<raft::AppendRequest>(&message);
  if (append == nullptr || append->entries.empty() || append->term < core.term()) {
    return true;  // Nothing is written; and who leads no more is told so.
  }
  const auto first = std::ranges::find_if_not(append->entries, [this](const raft::Entry& entry) {
    return core.log().holds({.term = entry.term, .index = entry.index}) || entry.kind != raft::EntryKind::command ||
           goes_on(entry.command.view()) || takes_room(entry.command.size());
  });
  if (first == append->entries.end()) {
    return true;
  }
  if (append->term == core.term()) {
    leader_applied =
        std::max(leader_applied, append->commit);  // This server is behind, and its clients' reads with it.
  }
  append->entries = append->entries.slice(0, static_cast<std::size_t>(first - append->entries.begin()));
  return !append->entries.empty();
}

bool Replica::State::takes_room(std::size_t bytes) {
  constexpr std::uint64_t kept_bytes = 256U << 10;
  constexpr std::uint64_t block_bytes = 4096;  // It may be flushed alone.
  const bool fits = disk_room >= kept_bytes + block_bytes + bytes;
  disk_room -= fits ? block_bytes + bytes : 0;
  return fits;
}

bool Replica::State::goes_on(ByteView bytes) {
  const Result<wire::Command> command = wire::decode_command(bytes, identities);
  ensure(command.has_value(), "it has been checked");
  return command->kind != wire::CommandKind::create_session &&
         (command->kind != wire::CommandKind::client_request || command->opcode == wire::Opcode::close_session);
}

Result<void> Replica::State::on(NodeId /*from*/, wire::SessionTouches&& touches) {
  if (touches.term == core.term() && core.role() == raft::Role::leader) {
    for (const SessionId session : touches.sessions) {
      expiry.touch(session, now);
    }
  }
  return {};
}

Result<void> Replica::State::on(NodeId from, wire::StateDigest&& digest) {
  if (raft::find_member(core.configuration(), from) != nullptr) {
    state_digests.note(from, digest);
    compare_states(digest.index);
    if (from == core.leader()) {
      leader_applied = std::max(leader_applied, digest.index);
    }
  }
  return {};
}

void Replica::State::report_touches(std::vector<wire::PeerEnvelope>& into) {
  if (touched.empty() || elapsed_us(touches_reported, now) < touch_report_us()) {
    return;
  }
  touches_reported = now;
  for (std::size_t start = 0; start < touched.size(); start += touches_a_message) {
    const std::size_t end = std::min(touched.size(), start + touches_a_message);
    into.push_back(wire::PeerEnvelope{
        .to = known_leader,
        .message = wire::SessionTouches{.term = known_term,
                                        .sessions = {touched.begin() + static_cast<std::ptrdiff_t>(start),
                                                     touched.begin() + static_cast<std::ptrdiff_t>(end)}}});
  }
  touched.clear();
}

// That this server still takes part, for its clients' sake: it hears a leader, and what was committed when it
// last did is applied here, which a disk that is full or hangs prevents, or a path that loses what is large. Who was
// removed takes part no more.
void Replica::State::note_contact() {
  const bool is_removed =
      raw(configuration_entry.index) > 0 && !raft::is_joint(configuration) && !is_of_member(configuration, own.id());
  removed_since = is_removed ? std::optional(removed_since.value_or(now)) : std::nullopt;
  if (is_removed) {
    // the answer to a reconfig, and what its caller asks next, come before the farewell.
    contact = elapsed_us(*removed_since, now) < config.raft.timing.election_us ? contact : MonoTime{};
    flushing_contact = MonoTime{};
    return;
  }
  // Marks of the way, for a server that is behind and goes on: its clients are as late as it is, and no later.
  const ContactMark now_known{.newest = std::max(core.commit_index(), leader_applied), .heard = core.contact()};
  const bool is_due =
      contact_marks.empty() || elapsed_us(contact_marks.back().heard, now_known.heard) > mark_interval_us;
  if (applied.index >= now_known.newest || (is_due && contact_marks.size() < marks_max)) {
    contact_marks.push_back(now_known);
  }
  while (!contact_marks.empty() && applied.index >= contact_marks.front().newest) {
    contact = std::max(contact, contact_marks.pop_front().heard);
  }
  note_contact_while_flushing();
}

// A slow flush delays applying, but the committed entries are in memory. If none of them expires a session,
// every session here was still alive when the leader was last heard, and there is no need to disconnect idle clients.
void Replica::State::note_contact_while_flushing() {
  constexpr std::size_t entries_a_call = 4096;
  if (core.flush_wait_us() > config.raft.timing.stall_us || disk_space == DiskSpace::none) {
    flushing_contact = MonoTime{};
    return;
  }
  const Index commit = core.commit_index();
  const bool waits_only_for_flush =
      applied.index < commit && applied.index >= core.durable_index() && leader_applied <= commit;
  // An ordinary flush is over before it is worth decoding the entries.
  if (!waits_only_for_flush || elapsed_us(contact, core.contact()) <= mark_interval_us) {
    return;
  }
  no_expiry_through = std::max(no_expiry_through, applied.index);
  for (std::size_t count = 0; count < entries_a_call && no_expiry_through < commit; ++count) {
    if (may_end_sessions(core.log().at(next(no_expiry_through)))) {
      return;
    }
    no_expiry_through = next(no_expiry_through);
  }
  if (no_expiry_through >= commit) {
    flushing_contact = core.contact();
  }
}

// Without the session's own client asking for it. A configuration may remove this server.
bool Replica::State::may_end_sessions(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::command) {
    return entry.kind == raft::EntryKind::configuration;
  }
  const Result<wire::Command> command = wire::decode_command(entry.command.view(), identities);
  return !command || command->kind == wire::CommandKind::expire_session;
}

// The leader may not know of the last words of those who are silent now (I-206).
void Replica::State::report_again() {
  expiry.list_again(now, touched);
}

wire::StateDigest Replica::State::own_state() const {
  return {.index = applied.index, .digest = tree.digest() ^ streams.digest()};
}

// heartbeats tell nobody of more than it has acknowledged. So whom entries do not reach, or whose answers are
// lost, would take itself for up to date until a digest is due, which on a quiet cluster may be hours away.
void Replica::State::tell_who_lags() {
  if (elapsed_us(lag_reported, now) < lag_report_us) {
    return;
  }
  lag_reported = now;
  const Index overdue = std::exchange(applied_at_lag_report, applied.index);
  for (const raft::Progress& peer : core.peers()) {
    if (peer.match() < overdue) {
      outbox.push_back(wire::PeerEnvelope{.to = peer.id(), .message = own_state()});
    }
  }
}

// everybody tells everybody, so that each can judge itself.
void Replica::State::tell_own_state() {
  const std::vector<raft::Member>& members = core.configuration().members;
  if (members.size() == 1) {
    return;
  }
  const wire::StateDigest digest = own_state();
  state_digests.note(core.self(), digest);
  for (const raft::Member& member : members) {
    if (member.id != core.self()) {
      outbox.push_back(wire::PeerEnvelope{.to = member.id, .message = digest});
    }
  }
  compare_states(digest.index);
}

void Replica::State::compare_states(Index index) {
  const StateDigests::Verdict verdict = state_digests.judge(index, raft::Electorate(core.configuration()));
  if (verdict == StateDigests::Verdict::diverged) {
    divergence = "its state digest after entry " + std::to_string(raw(index)) + " differs from the majority's";
  } else if (verdict == StateDigests::Verdict::disputed) {
    stats.disputed_at = index;
  }
}

void Replica::connected(NodeId peer) {
  state_->core.connected(peer);
  if (peer == state_->known_leader) {
    state_->send_again();
    state_->report_again();
  }
}

void Replica::unreachable(NodeId peer, bool is_undelivered) {
  state_->core.unreachable(peer, is_undelivered);
}

void Replica::process_is_gone(NodeId peer) {
  state_->core.process_is_gone(peer);
}

void Replica::log_read(NodeId peer, raft::LogId before, raft::Entries entries) {
  state_->core.log_read(peer, before, std::move(entries));
}

void Replica::log_unavailable(NodeId peer) {
  state_->core.log_unavailable(peer);
}

void Replica::snapshot_chunk(NodeId peer, raft::SnapshotChunk chunk) {
  state_->core.snapshot_chunk(peer, std::move(chunk));
}

void Replica::snapshot_unavailable(NodeId peer) {
  state_->core.snapshot_unavailable(peer);
}

void Replica::snapshot_stored(const raft::SnapshotId& id, std::uint64_t offset) {
  state_->core.snapshot_stored(id, offset);
}

void Replica::snapshot_failed(const raft::SnapshotId& id) {
  state_->core.snapshot_failed(id);
}

void Replica::read_index(std::uint64_t id, MonoTime now, bool by_lease) {
  ensure(id != 0, "0 is this server's own barrier");
  state_->core.read_index(id, now, by_lease);
}

Result<void> Replica::change_members(std::vector<raft::Member> target) {
  return state_->core.change_members(std::move(target));
}

Result<void> Replica::change_members_at_once(std::vector<raft::Member> target) {
  return state_->core.change_members_at_once(std::move(target));
}

Result<void> Replica::transfer_leadership(NodeId target) {
  return state_->core.transfer_leadership(target);
}

}  // namespace quorate::replica
