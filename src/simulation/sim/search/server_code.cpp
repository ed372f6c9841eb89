// Serializes one server's state for the exhaustive search. So that equivalent states compare equal, it leaves out:
// - clocks, deadlines and the random generator;
// - the counters of persist tokens, heartbeat rounds and appends (server.hpp describes what replaces them);
// - the windows of in-flight appends, which never fill up in the search;
// - the quota, electorate and configurations, which can be derived from the log and the commit index.

#include <algorithm>
#include <set>
#include <variant>

#include "simulation/sim/search/server.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim::search {
namespace {

void put_role(Code& code, const raft::Follower& follower) {
  code.put(follower.leader, follower.verified, follower.acknowledged, follower.leader_flushed,
           follower.exchanges.size());
  for (const raft::FlushExchange& exchange : follower.exchanges) {
    code.put(exchange.peer, exchange.flushed, exchange.marked, exchange.told);
  }
}

void put_role(Code& code, const raft::Candidate& candidate) {
  ensure(candidate.late_voters.empty(), "a late vote only moves a time-out, so the search drops it");
  auto answers = candidate.answers;
  std::ranges::sort(answers);
  code.put(candidate.is_pre, candidate.is_transfer, candidate.campaign, answers);
}

void put_role(Code& code, const raft::Leader& leader) {
  code.put(leader.term_start, leader.announced, leader.marked);
}

void put_reads(Code& code, const raft::ReadIndex& reads) {
  code.put(reads.forwarded().size(), reads.indexed().size());
  for (const raft::ReadIndex::Forwarded& read : reads.forwarded()) {
    const raft::TermAnswer answer = read.tally.of_leader.value_or(raft::TermAnswer{});
    code.put(read.id, read.attempt, read.tally.configuration, read.tally.voters, answer.index, answer.commit);
  }
  for (const raft::ReadIndex::Indexed& read : reads.indexed()) {
    code.put(read.id, read.index);
  }
}

void put_change(Code& code, const std::optional<raft::MemberChange>& change) {
  code.put(change.has_value());
  if (!change) {
    return;
  }
  code.put(change->is_switching, change->target);
  for (const raft::CatchUp& learner : change->joining) {
    code.put(learner.id, learner.slow_rounds, learner.goal, learner.is_done);
  }
}

bool is_quiet(raft::Progress peer) {
  return peer.state() == raft::ProgressState::replicate && peer.nudge(Index{~std::uint64_t{0}});
}

// Returns whether appends to the peer are pipelined. After replication restarts, only one append is in flight until the
// peer acknowledges something new.
bool takes_pipeline(raft::Progress peer, const raft::Limits& limits) {
  peer.accepted(Index{});
  peer.sent(peer.next_index(), 1);
  return peer.is_open(limits);
}

void put_peer(Code& code, const raft::Progress& peer, const raft::Limits& limits) {
  ensure(peer.state() != raft::ProgressState::snapshot && !peer.is_reading_log,
         "no scope of the search compacts a log");
  code.put(peer.id(), peer.state(), peer.match(), peer.next_index());
  code.put(peer.is_open(limits), is_quiet(peer), takes_pipeline(peer, limits), peer.told_commit, peer.awaited,
           peer.departs.has_value());
}

void put_repair(Code& code, const raft::Core& core) {
  const raft::LogRepair& repair = core.repair();
  code.put(repair.ceiling(), repair.configuration(), repair.attempt(), core.repair_wait().absent, repair.last_source());
  code.put(repair.fetch().has_value(), repair.fetch().value_or(raft::LogRepair::Fetch{}).reached);
  for (const auto& [id, peer] : repair.peers()) {
    code.put(id, peer.has_answered, peer.report ? std::optional(raft::Message(*peer.report)) : std::nullopt);
  }
}

}  // namespace

std::string Server::code() const {
  Code code;
  code.put(self_, lives_, core_.term(), core_.hard_state().vote);
  code.put(core_.commit_index(), core_.applied_index(), core_.durable_index(), last_campaign_);
  code.put(core_.log().range(Index{1}, core_.log().last().index));
  code.put(core_.role_state().index());
  std::visit([&code](const auto& role) { put_role(code, role); }, core_.role_state());
  code.put(reads_);
  put_reads(code, core_.reads());
  ensure(!core_.transfer(), "no scope of the search transfers leadership");
  put_change(code, core_.change());
  for (const raft::Progress& peer : core_.peers()) {
    put_peer(code, peer, core_.config().limits);
    const Course* course = find_course(peer.id());
    code.put(course == nullptr ? 0 : course->changes + 1);
  }
  code.put(disk_.former, core_.repair().is_active(), disk_.may_lack_last, time_outs_in_doubt_);
  if (core_.repair().is_active()) {
    put_repair(code, core_);
  }
  code.put(disk_.hard_state, disk_.entries, writes_.size());
  for (const Write& write : writes_) {
    std::set<std::string> packets;
    for (const Packet& packet : write.then_send) {
      packets.insert(code_of(packet));
    }
    code.put(write.term, write.last, write.hard_state, write.append, packets);
  }
  return code.text();
}

}  // namespace quorate::sim::search
