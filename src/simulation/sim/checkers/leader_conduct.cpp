#include "simulation/sim/checkers/leader_conduct.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/checkers/majority.hpp"

namespace quorate::sim {
namespace {

// A leader keeps notifying a removed member for this many election timeouts.
constexpr std::int64_t departed_rounds = 5;

std::size_t voters_of(const raft::Configuration& configuration) {
  return static_cast<std::size_t>(
      std::ranges::count(configuration.members, raft::MemberRole::voter, &raft::Member::role));
}

bool has_vote(const raft::Configuration& configuration, NodeId id) {
  const raft::Member* member = raft::find_member(configuration, id);
  return member != nullptr && member->role == raft::MemberRole::voter;
}

bool has_just_timed_out(const raft::Progress* peer, MonoTime now) {
  return peer != nullptr && peer->snapshot && peer->snapshot->silent_rounds > 0 &&
         peer->snapshot->deadline == after_us(now, peer->snapshot->timeout_us);
}

}  // namespace

void LeaderConduct::violate(const raft::Core& core, const char* rule, std::string_view words) const {
  judges_->violate(rule, fmt::format("server {} {}", raw(core.self()), words));
}

const raft::Progress* LeaderConduct::find(const raft::Core& core, NodeId peer) {
  const auto found = std::ranges::find(core.peers(), peer, &raft::Progress::id);
  return found == core.peers().end() ? nullptr : &*found;
}

bool LeaderConduct::answers(const raft::Core& core, NodeId peer, MonoTime at) const {
  const auto known = peers_.find(peer);
  return known != peers_.end() && known->second.answered &&
         elapsed_us(*known->second.answered, at) < core.config().timing.election_us;
}

void LeaderConduct::ticks(const raft::Core& core, MonoTime now) {
  decided_ = std::exchange(tick_, now);
  if (!core.change()) {
    log_.clear();
    return;
  }
  log_.emplace_back(now, core.log().last().index);
  // Keep just enough samples to look back two election timeouts.
  while (log_.size() > 1 && elapsed_us(log_[1].first, now) >= 2 * core.config().timing.election_us) {
    log_.pop_front();
  }
}

// ---- Replies from peers.

void LeaderConduct::hears(const raft::Core& core, NodeId from, MonoTime now) {
  heard_ = now;
  const raft::Progress* progress = find(core, from);
  if (progress != nullptr) {
    flow_ = Flow{.state = progress->state(),
                 .next = progress->next_index(),
                 .is_open = progress->is_open(core.config().limits),
                 .snapshot = progress->snapshot ? progress->snapshot->id : std::nullopt,
                 .offset = progress->snapshot ? progress->snapshot->offset : 0};
  }
}

void LeaderConduct::has_heard(const raft::Core& core, NodeId from, const raft::Message& message) {
  if (core.role() != raft::Role::leader || raft::term_of(message) != core.term() || find(core, from) == nullptr) {
    return;
  }
  const auto* append = std::get_if<raft::AppendReply>(&message);
  const auto* snapshot = std::get_if<raft::SnapshotReply>(&message);
  const bool is_heartbeat = std::holds_alternative<raft::HeartbeatReply>(message);
  const bool is_sound = append == nullptr || !append->is_accepted || append->match <= core.log().last().index;
  if ((append == nullptr && snapshot == nullptr && !is_heartbeat) || !is_sound) {
    return;
  }
  Peer& peer = peers_[from];
  peer.answered = heard_;
  peer.has_refused = peer.has_refused && !is_heartbeat && append == nullptr;
  if (is_heartbeat) {
    promises_[from].answered = heard_;
  }
  bool is_news = true;
  if (append != nullptr && append->is_accepted) {
    judge_accepted(core, from, *append);
  } else if (append != nullptr) {
    is_news = judge_refused(core, from, *append);
  } else if (snapshot != nullptr) {
    is_news = note_snapshot(from, *snapshot);
  }
  peer.has_told = peer.has_told || is_news;
  peer.repeats_itself = !peer.has_told;
}

// The leader may have appended a configuration just before it learned that the peer has exited. That decision could
// still rely on the peer, so it is checked before the peer is forgotten.
void LeaderConduct::learns_of_death(const raft::Core& core, NodeId peer) {
  if (core.role() == raft::Role::leader && term_ == core.term()) {
    judge_rule(core);
  }
  peers_.erase(peer);
}

// R-306, K-23: an accepted append ends the probing of a follower.
void LeaderConduct::judge_accepted(const raft::Core& core, NodeId from, const raft::AppendReply& reply) const {
  if (flow_.state == raft::ProgressState::probe && judges_->checks("R-306") &&
      find(core, from)->state() == raft::ProgressState::probe) {
    violate(core, "R-306",
            fmt::format("keeps probing server {} after an accepted append: {}", raw(from),
                        raft::describe(raft::Message(reply))));
  }
}

// once the leader has acted on a rejection, it must ignore rejections of the appends that it sent before.
bool LeaderConduct::judge_refused(const raft::Core& core, NodeId from, const raft::AppendReply& reply) {
  Peer& peer = peers_[from];
  const raft::Progress& now = *find(core, from);
  const bool has_moved = now.state() != flow_.state || now.next_index() != flow_.next;
  if (reply.sequence > peer.stale) {
    peer.stale = has_moved ? peer.sequence : peer.stale;
    return true;
  }
  if (judges_->checks("R-305") && has_moved) {
    violate(core, "R-305", fmt::format("acts on a stale rejection from server {}", raw(from)));
  }
  // The first probe after a rejection that counted may still be waiting for entries from the disk.
  const bool has_probed = peer.sequence > peer.stale;
  return flow_.state != raft::ProgressState::probe || flow_.is_open || !has_probed;
}

bool LeaderConduct::note_snapshot(NodeId from, const raft::SnapshotReply& reply) {
  if (!(flow_.snapshot == reply.id)) {
    return true;
  }
  peers_[from].has_refused = reply.is_refused;
  return reply.is_refused || reply.offset != flow_.offset;
}

// ---- Outputs.

void LeaderConduct::obeys(const raft::Core& core, const node::Output& output) {
  if (!core.transfer()) {
    handed_over_.reset();  // The next transfer may start before this turn is over.
  }
  for (const raft::SnapshotRead& read : output.snapshot_reads) {
    Peer& peer = peers_[read.peer];
    const bool is_onward = read.offset > std::exchange(peer.part_read, read.offset);
    // The chunk's timeout may expire in the same turn as a repeated reply arrives. The timer is then the cause.
    const bool is_retry = has_just_timed_out(find(core, read.peer), tick_);
    if (judges_->checks("R-608") && peer.repeats_itself && !is_onward && !is_retry) {
      violate(core, "R-608",
              fmt::format("rereads a snapshot chunk for each repeated reply of server {}", raw(read.peer)));
    }
  }
  for (const raft::SnapshotWrite& part : output.snapshot_writes) {
    const bool is_committed = part.id.point.index <= core.commit_index();
    const bool is_overtaken = is_committed && part.id.point.index > commit_at_output_;
    if (judges_->checks("R-607", unless("commit-in-same-turn", is_overtaken)) && is_committed) {
      violate(core, "R-607",
              "accepts a snapshot of entries that it has committed, at " + raft::describe(part.id.point));
    }
  }
  commit_at_output_ = core.commit_index();
  if (output.snapshot_install && judges_->checks("R-607") && core.log().holds(output.snapshot_install->point)) {
    violate(core, "R-607",
            "installs a snapshot although its log holds the snapshot's last entry, at " +
                raft::describe(output.snapshot_install->point));
  }
}

void LeaderConduct::says(const raft::Core& core, NodeId to, const raft::Message& message) {
  has_named_successor_ = has_named_successor_ || std::holds_alternative<raft::TimeoutNow>(message);
  const auto* append = std::get_if<raft::AppendRequest>(&message);
  const bool is_asked = append != nullptr && append->sequence != 0;
  if (!is_asked && !std::holds_alternative<raft::SnapshotChunk>(message)) {
    return;
  }
  Peer& peer = peers_[to];
  const bool is_known = term_ == core.term();  // A new leader sends its first messages before begin_reign() runs.
  if (judges_->checks("R-608", unless("first-turn", !is_known)) && peer.has_refused) {
    violate(core, "R-608", fmt::format("retries at once after server {} has refused a snapshot", raw(to)));
  }
  if (is_asked && judges_->checks("R-305", unless("first-turn", !is_known)) && peer.repeats_itself) {
    violate(core, "R-305", fmt::format("probes server {} again for each stale rejection", raw(to)));
  }
  if (is_asked) {
    peer.stale = append->sequence < peer.sequence ? 0 : peer.stale;  // The sequence numbers may have restarted.
    peer.sequence = append->sequence;
    peer.sent = append->entries.empty() ? peer.sent : std::max(peer.sent, append->entries.back().index);
  }
}

void LeaderConduct::rests(const raft::Core& core, MonoTime now) {
  const auto* leader = std::get_if<raft::Leader>(&core.role_state());
  if (leader == nullptr) {
    judge_departure(core);
    return;
  }
  has_named_successor_ = false;
  if (term_ != core.term()) {
    begin_reign(core);
  }
  for (const raft::Progress& progress : leader->peers) {
    judge_flow(core, progress);
  }
  judge_handover(core);
  judge_rule(core);
  judge_departed(core);
  commit_ = core.commit_index();
  if (core.config().has_leases) {
    judge_lease(core, *leader, now);
  }
}

// a lease is safe only while no other server can be elected. So a quorum of the current configuration must have
// replied to a heartbeat within an election timeout, and the leader must still be a voter.
void LeaderConduct::judge_lease(const raft::Core& core, const raft::Leader& leader, MonoTime now) {
  for (const raft::Progress& progress : leader.peers) {
    Promise& promise = promises_[progress.id()];
    promise.knows = promise.knows || progress.match() >= leader.term_start;
  }
  if (!core.holds_lease(now)) {
    return;
  }
  if (judges_->checks("R-707", judges_->unless_rolled_back(), judges_->unless_loss_accepted()) &&
      judges_->newest_reign() > core.term()) {
    violate(core, "R-707",
            fmt::format("holds a lease in term {}, and another server leads term {}", raw(core.term()),
                        raw(judges_->newest_reign())));
  }
  const raft::Configuration& configuration = core.configuration();
  const auto has_promised = [&](NodeId id) {
    const auto promise = promises_.find(id);
    return id == core.self() || (promise != promises_.end() && promise->second.knows && promise->second.answered &&
                                 elapsed_us(*promise->second.answered, now) < core.config().timing.election_us);
  };
  if (judges_->checks("R-707") && !holds_for_quorum(configuration, has_promised)) {
    violate(core, "R-707", "holds a lease that no quorum has promised it");
  }
  if (judges_->checks("R-707") && !raft::is_voter(configuration, core.self())) {
    violate(core, "R-707", "holds a lease, and has no vote any more");
  }
}

void LeaderConduct::begin_reign(const raft::Core& core) {
  term_ = core.term();
  rule_ = Rule{.id = core.configuration_id(), .configuration = core.configuration()};
  peers_.clear();
  promises_.clear();
  departed_.clear();
  handed_over_.reset();
}

void LeaderConduct::judge_flow(const raft::Core& core, const raft::Progress& progress) {
  Peer& peer = peers_[progress.id()];
  peer.has_told = false;
  peer.repeats_itself = false;
  if (progress.inflight_messages() == 0 && judges_->checks("R-307") && progress.inflight_bytes() != 0) {
    violate(core, "R-307", "counts bytes that are not under way: " + raft::describe(progress));
  }
  if (progress.state() != raft::ProgressState::replicate) {
    return;
  }
  const bool is_untold = progress.told_commit < core.commit_index();
  if (judges_->checks("R-311",
                      unless("entries-on-disk", is_untold && !core.log().term_at(previous(progress.next_index())))) &&
      is_untold) {
    violate(core, "R-311", fmt::format("does not send its commit index to server {}", raw(progress.id())));
  }
  // entries that count as in flight must have been sent, even if they are not on the leader's disk yet.
  const bool may_speak = judges_->durable_term(core.self()) == core.term();
  if (progress.inflight_messages() > 0 &&
      judges_->checks("R-104", judges_->unless_loss_accepted(), unless("term-not-durable", !may_speak)) &&
      peer.sent < previous(progress.next_index())) {
    violate(core, "R-104", fmt::format("keeps entries from server {} that it could send", raw(progress.id())));
  }
}

// the log must not grow during a leadership transfer, so that the target has every entry.
void LeaderConduct::judge_handover(const raft::Core& core) {
  if (!core.transfer()) {
    handed_over_.reset();
    return;
  }
  const Index last = core.log().last().index;
  handed_over_ = handed_over_.value_or(last);
  if (judges_->checks("R-501") && last > *handed_over_) {
    violate(core, "R-501", "goes on appending while it hands over");
  }
}

// ---- Members.

void LeaderConduct::judge_rule(const raft::Core& core) {
  if (core.configuration_id() == rule_.id) {
    return;
  }
  const Rule before = std::exchange(rule_, Rule{.id = core.configuration_id(), .configuration = core.configuration()});
  promises_.clear();
  std::vector<NodeId> sound;
  bool is_switch = voters_of(before.configuration) != voters_of(rule_.configuration) ||
                   (before.configuration.groups != rule_.configuration.groups && before.id != raft::LogId{});
  // the only voter of a cluster promotes all other configured voters in one step. Only a majority of the new
  // voters has to be reachable.
  const bool is_first = core.change() && core.change()->is_forced && voters_of(before.configuration) == 1;
  for (const raft::Member& member : rule_.configuration.members) {
    departed_.erase(member.id);
    const bool is_new = !has_vote(before.configuration, member.id);
    if (member.role != raft::MemberRole::voter) {
      continue;
    }
    is_switch = is_switch || is_new;
    if ((is_new && !is_first) || member.id == core.self() || answers(core, member.id, decided_)) {
      sound.push_back(member.id);
    }
    if (const raft::Progress* progress =
            is_new && !judges_->excuses("R-406", unless("first-voters", is_first)) ? find(core, member.id) : nullptr) {
      judge_promotion(core, *progress);
    }
  }
  if (is_switch && core.change() &&
      judges_->checks("R-414", unless("leaving-joint", raft::is_joint(before.configuration) && !is_first)) &&
      !holds_for_incoming(rule_.configuration, [&sound](NodeId id) { return std::ranges::count(sound, id) > 0; })) {
    violate(core, "R-414", "changes to a set of voters that has no reachable quorum");
  }
  for (const raft::Member& member : before.configuration.members) {
    if (raft::find_member(rule_.configuration, member.id) == nullptr && member.id != core.self()) {
      departed_[member.id] = tick_;
    }
  }
}

// a learner may be promoted only if it has replied recently, and has every entry that the leader had two
// election timeouts ago.
void LeaderConduct::judge_promotion(const raft::Core& core, const raft::Progress& progress) const {
  if (judges_->checks("R-406") && !answers(core, progress.id(), decided_)) {
    violate(core, "R-406", fmt::format("promotes server {}, which does not answer", raw(progress.id())));
  }
  const bool is_known = !log_.empty() && elapsed_us(log_.front().first, tick_) >= 2 * core.config().timing.election_us;
  if (judges_->checks("R-406", unless("quick-change", !is_known)) && progress.match() < log_.front().second) {
    violate(core, "R-406", fmt::format("promotes server {}, which has fallen behind", raw(progress.id())));
  }
}

// the leader keeps sending to a removed member for a while, so that the member learns of its removal.
void LeaderConduct::judge_departed(const raft::Core& core) const {
  for (const auto& [id, when] : departed_) {
    if (elapsed_us(when, tick_) < departed_rounds * core.config().timing.election_us && judges_->checks("R-410") &&
        find(core, id) == nullptr) {
      violate(core, "R-410", fmt::format("does not tell server {} that it was removed", raw(id)));
    }
  }
}

// when a leader's own removal commits, the leader must send TimeoutNow to a voter, if any is reachable.
void LeaderConduct::judge_departure(const raft::Core& core) {
  if (raw(term_) == 0) {
    return;
  }
  const Index removal = core.configuration_id().index;
  const bool is_removed = !raft::is_joint(core.configuration()) && !has_weight_in(core.configuration(), core.self()) &&
                          removal > commit_ && removal <= core.commit_index();
  const bool has_heir = std::ranges::any_of(core.configuration().members, [&](const raft::Member& member) {
    return has_weight_in(core.configuration(), member.id) && answers(core, member.id, tick_);
  });
  if (term_ == core.term() && is_removed && judges_->checks("R-409", unless("no-successor", !has_heir)) &&
      !has_named_successor_) {
    violate(core, "R-409", "was removed, and steps down without naming a successor");
  }
  has_named_successor_ = false;
  term_ = Term{};
}

}  // namespace quorate::sim
