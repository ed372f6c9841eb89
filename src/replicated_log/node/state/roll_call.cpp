#include "replicated_log/node/state/roll_call.hpp"

#include <algorithm>
#include <set>

namespace quorate::node {
namespace {

// The longest log goes first for this many election timeouts. By then, its server has campaigned even if it is in doubt
// and has the lowest priority.
constexpr std::int64_t preferred_timeouts = 9;

const formats::Standing* answer_in(const RollCall::Answers& answers, NodeId id) {
  const auto found = answers.find(id);
  return found == answers.end() ? nullptr : found->second;
}

// An old disk may name outdated voters, so those of the most up-to-date log count.
const std::vector<QuorumSystem>& newest_voters(const RollCall::Answers& answers) {
  const auto rank = [](const auto& each) {
    return each.second == nullptr ? std::nullopt : std::optional(each.second->last);
  };
  return std::ranges::max_element(answers, {}, rank)->second->voters;
}

// Returns whether the connected servers are a quorum in the configuration of any connected server. Older configurations
// count too, because a new leader may still discard the newest configuration.
bool has_any_quorum(const RollCall::Answers& answers) {
  const auto is_connected_quorum = [&answers](const QuorumSystem& set) {
    std::vector<NodeId> connected = set.voters;
    std::erase_if(connected, [&answers](NodeId id) { return !answers.contains(id); });
    return set.is_quorum(connected);
  };
  return std::ranges::any_of(answers, [&](const auto& each) {
    return each.second != nullptr && std::ranges::all_of(each.second->voters, is_connected_quorum);
  });
}

// Returns the voters that may hold a committed entry which no answer shows, if a copy has to wait for them.
std::vector<NodeId> find_awaited(const RollCall::Answers& answers, const std::set<NodeId>& voters) {
  std::vector<NodeId> awaited;
  std::vector<NodeId> unsure;
  for (const NodeId id : voters) {
    const formats::Standing* const answer = answer_in(answers, id);
    const bool may_know_more = answer == nullptr || answer->is_led || answer->is_repairing;
    if (may_know_more) {
      awaited.push_back(id);
    }
    if (may_know_more || answer->is_in_doubt) {
      unsure.push_back(id);
    }
  }
  const auto may_have_committed = [&unsure](const QuorumSystem& set) { return set.is_quorum(unsure); };
  return std::ranges::any_of(newest_voters(answers), may_have_committed) ? awaited : std::vector<NodeId>();
}

NodeId find_holder(const RollCall::Answers& answers, raft::LogId floor) {
  NodeId holder{};
  for (const auto& [id, answer] : answers) {
    if (answer != nullptr && answer->last >= floor) {
      if (answer->may_lead || answer->is_repairing) {
        return NodeId{};
      }
      holder = id;
    }
  }
  return holder;
}

}  // namespace

RollCall::Verdict RollCall::judge(const Answers& answers, const raft::Configuration& logged, bool is_copy,
                                  std::int64_t passed_us) {
  age_us_ += passed_us;
  std::set<NodeId> voters;
  for (const QuorumSystem& set : newest_voters(answers)) {
    voters.insert(set.voters.begin(), set.voters.end());
  }
  const bool has_quorum = has_any_quorum(answers);
  note_commits(answers);
  Verdict verdict{
      .floor = waits_for_observers(answers, logged, voters, passed_us) ? raft::unbounded : highest_.position,
      .highest = highest_,
      .awaited = is_copy ? find_awaited(answers, voters) : std::vector<NodeId>()};
  for (const NodeId id : voters) {
    verdict.floor = std::max(verdict.floor, bound_of(id, answers, has_quorum, passed_us));
    if (const formats::Standing* const answer = answer_in(answers, id); is_copy && answer != nullptr) {
      verdict.floor = std::max(verdict.floor, verdict.awaited.empty() ? answer->last : raft::unbounded);
    }
  }
  verdict.holder = has_quorum ? find_holder(answers, verdict.floor) : NodeId{};
  const auto has_highest = [this](const auto& each) {
    return each.second != nullptr && each.second->last >= highest_.position;
  };
  if (has_quorum && std::ranges::none_of(answers, has_highest)) {
    verdict.holder = highest_.from;
    verdict.is_holder_silent = true;
  }
  return verdict;
}

// An observer's last position does not count, because it may end in entries that no voter has kept. An answer counts
// even if this server's log does not list its sender, which may have joined in the entries that were lost.
void RollCall::note_commits(const Answers& answers) {
  for (const auto& [id, answer] : answers) {
    if (answer != nullptr && answer->commit > highest_.position) {
      highest_ = {.position = answer->commit, .from = id};
    }
  }
}

bool RollCall::waits_for(NodeId id, const Answers& answers, std::int64_t passed_us) {
  if (!answers.contains(id)) {
    return age_us_ < election_us_ / 2;
  }
  if (answers.at(id) != nullptr) {
    return false;
  }
  Timers& timers = timers_[id];
  timers.unanswered_us += passed_us;
  return timers.unanswered_us < election_us_;
}

raft::LogId RollCall::bound_of(NodeId id, const Answers& answers, bool has_quorum, std::int64_t passed_us) {
  const formats::Standing* const answer = answer_in(answers, id);
  if (answer == nullptr) {
    return waits_for(id, answers, passed_us) ? raft::unbounded : raft::LogId{};
  }
  Timers& timers = timers_[id];
  timers.preferred_us += has_quorum ? passed_us : 0;
  return answer->may_lead && timers.preferred_us < preferred_timeouts * election_us_ ? answer->last : raft::LogId{};
}

bool RollCall::waits_for_observers(const Answers& answers, const raft::Configuration& logged,
                                   const std::set<NodeId>& voters, std::int64_t passed_us) {
  bool waits = false;
  // The loop does not end early, because each observer's timer has to run.
  for (const raft::Member& member : logged.members) {
    if (!voters.contains(member.id) && !raft::is_awaited(member) && waits_for(member.id, answers, passed_us)) {
      waits = true;
    }
  }
  return waits;
}

}  // namespace quorate::node
