// Changes of the members (dissertation chapter 4; ): new voters catch up as learners, then one entry
// switches, or two by way of joint consensus.

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "raft/core.hpp"

namespace quorate::raft {
namespace {

constexpr unsigned snapshot_restarts_max = 8;  // Of one that joins, before that is no progress any more.
constexpr unsigned catch_up_rounds_max = 10;   // Dissertation 4.2.1.
constexpr std::string_view no_quorum_left =
    "fewer than a majority of these voters answer and have caught up (R-414): start the others first; whoever is lost "
    "for "
    "good is removed first";

std::vector<CatchUp> joining_voters(const Configuration& current, const std::vector<Member>& target) {
  std::vector<CatchUp> joining;
  for (const Member& member : target) {
    const Member* known = find_member(current, member.id);
    if (member.role == MemberRole::voter && (known == nullptr || known->role != MemberRole::voter)) {
      joining.push_back(CatchUp{.id = member.id});
    }
  }
  return joining;
}

// The current members, and as learners the ones that are to vote. Who never will joins with the switch: until
// then the change may still come to nothing, and then it leaves nothing that clients see.
Configuration with_learners(const Configuration& current, const std::vector<Member>& target) {
  Configuration grown = current;
  for (const Member& member : target) {
    const auto known = std::ranges::find(grown.members, member.id, &Member::id);
    if (known == grown.members.end() && member.role == MemberRole::voter) {
      grown.members.push_back(member);
      grown.members.back().role = MemberRole::learner;
    } else if (known != grown.members.end() && is_awaited(*known)) {
      known->incarnation_high = member.incarnation_high;  // Now it is known which one comes.
      known->incarnation_low = member.incarnation_low;
    }
  }
  std::ranges::sort(grown.members, {}, &Member::id);
  ensure(grown.members.size() >= current.members.size(), "learners come before anybody goes (R-406)");
  return grown;
}

}  // namespace

Result<void> Core::may_change(const Leader& leader) const {
  ensure(role() == Role::leader, "leaders change the members");
  if (commit_ < leader.term_start) {
    // R-403, K-30: otherwise two leaders in turn could commit with majorities that do not meet.
    return failure(ErrorCode::refused, "this leader has not committed an entry of its own term yet; try again");
  }
  // Who asked for the last one is to hear how it ended first.
  if (leader.change || change_outcome_ || configurations_.effective_id().index > commit_ ||
      is_joint(configurations_.effective())) {
    return failure(ErrorCode::refused, "another change of the members is under way");
  }
  if (leader.transfer) {
    return failure(ErrorCode::refused, "leadership is moving to another server");
  }
  return {};
}

bool Core::takes_changes() const {
  ensure(applied_ <= commit_, "only what is committed is applied (R-312)");
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && may_change(*leader).has_value();
}

bool Core::answers(const Progress& peer) const {
  ensure(peer.heard <= now_, "nobody was heard in the future");
  return elapsed_us(peer.heard, now_) < config_.timing.election_us;
}

// it keeps up and is alive, at this moment; of a process that has ended nothing counts any more.
bool Core::is_ready(const CatchUp& learner) const {
  const auto& peers = std::get<Leader>(role_).peers;
  const auto peer = std::ranges::find(peers, learner.id, &Progress::id);
  ensure(peer != peers.end(), "who joins is a member by now");
  return learner.is_done && answers(*peer) && peer->match() >= learner.match;
}

// a majority of the target's voters need no help first: this leader; who answers and lacks nothing but what is
// in memory; and who joins, for those are promoted when they have caught up, and not before.
bool Core::keeps_quorum(const Leader& leader, const std::vector<Member>& target) const {
  const Configuration& current = configurations_.effective();
  std::size_t voters = 0;
  std::size_t sound = 0;
  for (const Member& member : target) {
    if (member.role != MemberRole::voter) {
      continue;
    }
    ++voters;
    const Member* known = find_member(current, member.id);
    const bool joins = known == nullptr || known->role != MemberRole::voter;
    const auto peer = std::ranges::find(leader.peers, member.id, &Progress::id);
    const bool has_spoken = peer != leader.peers.end() && peer->match() > Index{};
    const bool is_healthy = has_spoken && answers(*peer) && peer->match() >= log_.start().index;
    sound += member.id == config_.self || joins || is_healthy ? 1U : 0U;
  }
  ensure(voters > 0, "somebody votes when the change is done (R-414)");
  return sound > voters / 2;
}

Result<void> Core::change_members(std::vector<Member> target, bool is_forced) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) {
    return failure(ErrorCode::refused, "this server is not the leader");
  }
  if (Result<void> allowed = may_change(*leader); !allowed) {
    return allowed;
  }
  const Configuration current = configurations_.effective();
  if (Result<void> sound = check_target(current, target); !sound) {
    return sound;
  }
  if (!is_forced && !keeps_quorum(*leader, target)) {
    return failure(ErrorCode::refused, std::string(no_quorum_left));
  }
  std::ranges::sort(target, {}, &Member::id);
  ensure(!leader->change && configurations_.effective_id().index <= commit_, "one change at a time (R-403)");
  leader->change =
      MemberChange{.target = std::move(target), .joining = {}, .is_switching = false, .is_forced = is_forced};
  leader->change->joining = joining_voters(current, leader->change->target);
  const Configuration grown = with_learners(current, leader->change->target);
  if (!leader->change->joining.empty() && grown != current) {
    append_configuration(grown);
  }
  drive_change(*leader);
  return {};
}

Result<void> Core::change_members_at_once(std::vector<Member> target) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) {
    return failure(ErrorCode::refused, "this server is not the leader");
  }
  Result<void> allowed = may_change(*leader);
  allowed = allowed ? check_target(configurations_.effective(), target) : allowed;
  if (!allowed) {
    return allowed;
  }
  const auto is_current_voter = [this](const Member& member) {
    const Progress* peer = find_peer(member.id);
    return member.role == MemberRole::voter &&
           (member.id == config_.self || (peer != nullptr && answers(*peer) && peer->match() >= commit_));
  };
  const auto voters = std::ranges::count(target, MemberRole::voter, &Member::role);
  if (std::ranges::count_if(target, is_current_voter) <= voters / 2) {
    return failure(ErrorCode::refused, "waiting for " + std::to_string(voters / 2 + 1) + " of the " +
                                           std::to_string(voters) + " voters to have the data");
  }
  std::ranges::sort(target, {}, &Member::id);
  leader->change = MemberChange{.target = std::move(target), .joining = {}, .is_switching = false, .is_forced = true};
  drive_change(*leader);
  return {};
}

// One step further, whenever something moved that a change may wait for.
void Core::drive_change(Leader& leader) {
  if (!leader.change || configurations_.effective_id().index > commit_) {
    return;
  }
  ensure(commit_ >= leader.term_start, "a change begins after a commit in the own term (R-403)");
  if (leader.change->is_switching) {
    if (!is_joint(configurations_.effective())) {
      end_change(leader, ChangeOutcome{.done = true, .reason = {}});
    }
    return;
  }
  if (leader.transfer) {
    return;  // With an entry more here, nobody would vote for whoever is to take over.
  }
  watch_catch_up(leader);
  const bool is_time = leader.change && std::ranges::all_of(leader.change->joining, [this](const CatchUp& learner) {
                         return is_ready(learner);
                       });
  if (!is_time) {
    return;
  }
  if (!leader.change->is_forced && !keeps_quorum(leader, leader.change->target)) {
    end_change(leader, ChangeOutcome{.done = false, .reason = no_quorum_left});  // It was asked long ago.
    return;
  }
  leader.change->is_switching = true;
  append_configuration(first_step(configurations_.effective(), leader.change->target));
}

// rounds, each over what the leader had when it began; whoever needs less than an election timeout for one is
// close enough not to stop the commits when it votes. They go on until all who join are there: who was close may die,
// or fall behind, while another one catches up.
void Core::watch_catch_up(Leader& leader) {
  for (CatchUp& learner : leader.change->joining) {
    const Progress* peer = find_peer(learner.id);
    ensure(peer != nullptr, "who joins is a member by now");
    if (learner.goal == Index{}) {
      learner = CatchUp{.id = learner.id, .goal = log_.last().index, .began = now_, .moved = now_};
    }
    // Who starts again and again comes back to where it was, which is no progress.
    const std::uint64_t offset = peer->snapshot ? peer->snapshot->offset : 0;
    learner.restarts += offset < learner.offset && peer->match() <= learner.match ? 1U : 0U;
    if (peer->match() > learner.match || (offset > learner.offset && learner.restarts <= snapshot_restarts_max)) {
      learner.moved = now_;
    }
    learner.restarts = peer->match() > learner.match ? 0 : learner.restarts;
    learner.match = std::max(learner.match, peer->match());
    learner.offset = offset;
    if (peer->match() >= learner.goal) {
      learner.is_done = elapsed_us(learner.began, now_) < config_.timing.election_us;
      learner.began = now_;
      learner.goal = log_.last().index;
      learner.slow_rounds = learner.is_done ? 0 : learner.slow_rounds + 1;
    } else if (elapsed_us(learner.began, now_) >= config_.timing.election_us) {
      learner.is_done = false;
    }
    // others go first, or it has all of it and puts it in place.
    const bool has_all = peer->snapshot && peer->snapshot->total > 0 && peer->snapshot->offset == peer->snapshot->total;
    const bool waits = peer->snapshot && answers(*peer) &&
                       (!peer->snapshot->has_begun || (has_all && learner.restarts <= snapshot_restarts_max));
    if (is_ready(learner) || waits) {
      learner.moved = now_;
    }
    if (learner.slow_rounds >= catch_up_rounds_max) {
      end_change(leader, ChangeOutcome{.done = false, .reason = "a new server does not keep up with the writes"});
      return;
    }
    if (elapsed_us(learner.moved, now_) > config_.timing.catch_up_us) {
      end_change(leader, ChangeOutcome{.done = false, .reason = "a new server does not answer"});
      return;
    }
  }
}

void Core::end_change(Leader& leader, ChangeOutcome outcome) {
  ensure(leader.change.has_value(), "a change ends once");
  ensure(!change_outcome_.has_value(), "one change at a time (R-403)");
  leader.change.reset();
  change_outcome_ = outcome;
}

void Core::append_configuration(const Configuration& configuration) {
  ensure(configurations_.effective_id().index <= commit_, "one uncommitted configuration at most (R-403, I-108)");
  const Blob encoded = config_.codec.encode(configuration);
  append(EntryKind::configuration, {&encoded, 1}, newest_time_);
  configurations_.append(log_.last(), configuration);
  configuration_changed();
  ensure(configurations_.effective_id() == log_.last(), "it rules from its append on (R-401)");
}

// joint consensus is left by whoever leads when it is committed; no limit can refuse that.
void Core::leave_joint(const Leader& leader) {
  ensure(role() == Role::leader, "leaders change the members");
  const bool is_committed = configurations_.effective_id().index <= commit_ && commit_ >= leader.term_start;
  if (is_committed && !leader.transfer && is_joint(configurations_.effective()) &&
      configurations_.effective().leaves_automatically) {
    append_configuration(after_joint(configurations_.effective()));
  }
}

}  // namespace quorate::raft
