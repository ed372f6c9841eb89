#include "replicated_log/raft/common/quorum.hpp"

namespace quorate::raft {
namespace {

Verdict verdict_of(const VoterSet& set, const std::function<std::optional<bool>(NodeId)>& vote) {
  unsigned granted = 0;
  unsigned possible = 0;
  for (const NodeId id : set.ids()) {
    const std::optional<bool> answer = vote(id);
    granted |= answer == true ? set.bit_of(id) : 0U;
    possible |= answer != false ? set.bit_of(id) : 0U;
  }
  if (set.is_quorum(granted)) {
    ensure(!set.is_quorum(~granted & ((1U << set.size()) - 1)), "two quorums share a voter (RAFT-22)");
    return Verdict::won;
  }
  return set.size() == 0 || set.is_quorum(possible) ? Verdict::pending : Verdict::lost;
}

}  // namespace

VoterSet::VoterSet(std::span<const NodeId> voters, const QuorumGroups& groups) {
  for (const NodeId id : voters) {
    ensure(count_ < voters_max, "a set has at most voters_max voters (R-414)");
    ensure(!contains(id), "a set has no duplicate voters");
    ids_[count_++] = id;
    const auto member = std::ranges::find(groups, id, &GroupMember::server);
    weighted_ |= groups.empty() || (member != groups.end() && member->weight > 0) ? bit_of(id) : 0U;
  }
  for (unsigned subset = 0; subset < 1U << count_; ++subset) {
    quorums_[subset] = is_quorum_of(voters, groups, [this, subset](NodeId id) { return (subset & bit_of(id)) != 0; });
  }
}

unsigned VoterSet::bit_of(NodeId id) const {
  for (std::size_t at = 0; at < count_; ++at) {
    if (ids_[at] == id) {
      return 1U << at;
    }
  }
  return 0;
}

Electorate::Electorate(const Configuration& configuration)
    : incoming_(incoming_quorums(configuration).voters, configuration.groups),
      outgoing_(configuration.outgoing, configuration.outgoing_groups) {
  ensure(configuration.members.empty() || incoming_.size() > 0, "a configuration with members has a voter (R-414)");
}

bool Electorate::is_alone(NodeId id) const {
  return outgoing_.size() == 0 && incoming_.size() == 1 && incoming_.contains(id);
}

bool Electorate::has_quorum(const std::function<bool(NodeId)>& holds) const {
  return verdict([&holds](NodeId id) { return std::optional<bool>(holds(id)); }) == Verdict::won;
}

Verdict Electorate::verdict(const std::function<std::optional<bool>(NodeId)>& vote) const {
  const Verdict incoming = verdict_of(incoming_, vote);
  if (outgoing_.size() == 0) {
    return incoming;
  }
  const Verdict outgoing = verdict_of(outgoing_, vote);
  if (incoming == Verdict::lost || outgoing == Verdict::lost) {
    return Verdict::lost;
  }
  return incoming == Verdict::won && outgoing == Verdict::won ? Verdict::won : Verdict::pending;
}

}  // namespace quorate::raft
