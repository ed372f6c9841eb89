#include "replicated_log/raft/common/membership.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "replicated_log/raft/common/configuration_limits.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/ensure.hpp"
#include "support/base/limits.hpp"

namespace quorate::raft {
namespace {

std::vector<NodeId> voters_of(const std::vector<Member>& members) {
  std::vector<NodeId> voters;
  for (const Member& member : members) {
    if (member.role == MemberRole::voter) {
      voters.push_back(member.id);
    }
  }
  return voters;
}

// Counts the voters that are in only one of the two sets. Replacing one server by another therefore counts as two.
std::size_t difference(const std::vector<NodeId>& a, const std::vector<NodeId>& b) {
  const auto missing = [](const std::vector<NodeId>& from, const std::vector<NodeId>& in) {
    return static_cast<std::size_t>(
        std::ranges::count_if(from, [&in](NodeId id) { return !std::ranges::contains(in, id); }));
  };
  return missing(a, b) + missing(b, a);
}

bool same_incarnation(const Member& member, const RemovedMember& removed) {
  return member.id == removed.id && member.incarnation_high == removed.incarnation_high &&
         member.incarnation_low == removed.incarnation_low;
}

// A server that loses its disk at every start must not make the configuration grow without bound. Beyond this many
// tombstones for one id, a new tombstone replaces the one with the lowest incarnation, which need not be the oldest.
constexpr std::ptrdiff_t tombstones_a_server = 16;

// Makes space for the tombstone of `member` in `earlier`. `reserved` is the number of tombstones that the change adds,
// including that of `member`. Tombstones do not record their age, so if the list is full, the member's random
// incarnation selects the tombstone to drop. Any fixed order would always drop some servers' tombstones first.
void make_space(std::vector<RemovedMember>& earlier, const Member& member, std::size_t reserved) {
  if (std::ranges::count(earlier, member.id, &RemovedMember::id) >= tombstones_a_server) {
    earlier.erase(std::ranges::find(earlier, member.id, &RemovedMember::id));
  }
  if (earlier.size() + reserved > tombstones_max) {
    const std::uint64_t place = (member.incarnation_high ^ member.incarnation_low) % earlier.size();
    earlier.erase(earlier.begin() + static_cast<std::ptrdiff_t>(place));
  }
}

// Returns the tombstones of `current`, and new ones for the data directories that `members` no longer has.
std::vector<RemovedMember> removed_after(const Configuration& current, const std::vector<Member>& members) {
  std::vector<RemovedMember> removed = current.removed;
  std::vector<RemovedMember> added;
  for (const Member& member : current.members) {
    const RemovedMember tombstone{
        .id = member.id, .incarnation_high = member.incarnation_high, .incarnation_low = member.incarnation_low};
    const auto is_same = [&tombstone](const Member& other) { return same_incarnation(other, tombstone); };
    if (is_awaited(member) || std::ranges::any_of(members, is_same)) {
      continue;
    }
    ensure(std::ranges::find(removed, tombstone) == removed.end(), "a data directory gets only one tombstone (R-413)");
    added.push_back(tombstone);
    make_space(removed, member, added.size());
  }
  removed.insert(removed.end(), added.begin(), added.end());
  std::ranges::sort(removed);
  return removed;
}

// Returns whether both members already have this address in `current`. An abandoned change can leave two learners with
// one address, and rejecting that existing duplicate would block all later changes.
bool shares_address(const Configuration& current, const Member& member, const Member& other) {
  ensure(member.id != other.id, "the two members have different ids");
  const Member* one = find_member(current, member.id);
  const Member* another = find_member(current, other.id);
  return one != nullptr && another != nullptr && one->address == member.address && another->address == member.address;
}

}  // namespace

const Member* find_member(const Configuration& configuration, NodeId id) {
  const auto found = std::ranges::find(configuration.members, id, &Member::id);
  return found == configuration.members.end() ? nullptr : &*found;
}

bool is_voter(const Configuration& configuration, NodeId id) {
  const Member* member = find_member(configuration, id);
  return (member != nullptr && member->role == MemberRole::voter) || std::ranges::contains(configuration.outgoing, id);
}

QuorumSystem incoming_quorums(const Configuration& configuration) {
  return {.voters = voters_of(configuration.members), .groups = configuration.groups};
}

QuorumSystem outgoing_quorums(const Configuration& configuration) {
  return {.voters = configuration.outgoing, .groups = configuration.outgoing_groups};
}

ConfigurationHistory::ConfigurationHistory(StoredConfiguration base) {
  stack_.push_back(std::move(base));
}

const StoredConfiguration& ConfigurationHistory::at(Index index) const {
  const auto after = std::ranges::upper_bound(stack_, index, {}, [](const auto& stored) { return stored.id.index; });
  ensure(after != stack_.begin(), "the configuration at this index has not been compacted");
  return *std::prev(after);
}

void ConfigurationHistory::append(LogId id, Configuration configuration) {
  ensure(id.index > effective_id().index, "configurations are appended in index order");
  stack_.push_back(StoredConfiguration{.id = id, .configuration = std::move(configuration)});
}

bool ConfigurationHistory::truncate(Index first) {
  const std::size_t before = stack_.size();
  while (stack_.size() > 1 && stack_.back().id.index >= first) {
    stack_.pop_back();
  }
  ensure(stack_.back().id.index < first, "the oldest configuration is never truncated");
  return stack_.size() != before;
}

void ConfigurationHistory::compact(Index index) {
  const auto after = std::ranges::upper_bound(stack_, index, {}, [](const auto& stored) { return stored.id.index; });
  if (after - stack_.begin() > 1) {
    stack_.erase(stack_.begin(), std::prev(after));
  }
}

void ConfigurationHistory::reset(StoredConfiguration base) {
  stack_.clear();
  stack_.push_back(std::move(base));
}

Configuration first_step(const Configuration& current, std::vector<Member> target, const QuorumGroups& groups) {
  ensure(!is_joint(current) && can_decide(current),
         "a change starts from a valid configuration that is not joint (R-403)");
  std::ranges::sort(target, {}, &Member::id);
  const std::vector<NodeId> before = voters_of(current.members);
  Configuration step;
  step.removed = removed_after(current, target);
  step.groups = groups;
  // Only majorities are certain to overlap when one voter differs. A new voter with a large weight is a quorum alone.
  if (groups == current.groups && difference(before, voters_of(target)) <= (groups.empty() ? 1U : 0U)) {
    step.members = std::move(target);
    return step;
  }
  step.outgoing = before;
  step.outgoing_groups = current.groups;
  step.leaves_automatically = true;
  for (Member& member : target) {
    if (member.role == MemberRole::learner && std::ranges::contains(before, member.id)) {
      member.role = MemberRole::voter_to_learner;
    }
  }
  for (const Member& member : current.members) {
    const bool stays = std::ranges::find(target, member.id, &Member::id) != target.end();
    if (!stays && std::ranges::contains(before, member.id)) {
      target.push_back(member);
      target.back().role = MemberRole::leaving;
    }
  }
  std::ranges::sort(target, {}, &Member::id);
  step.members = std::move(target);
  // An old voter gets its tombstone only when the joint configuration ends.
  step.removed = removed_after(current, step.members);
  ensure(std::ranges::all_of(step.outgoing, [&step](NodeId id) { return find_member(step, id) != nullptr; }),
         "an old voter is still a member (R-405)");
  return step;
}

Configuration after_joint(const Configuration& joint) {
  ensure(is_joint(joint), "the configuration to be ended is a joint one");
  Configuration after;
  after.groups = joint.groups;
  for (const Member& member : joint.members) {
    if (member.role == MemberRole::leaving) {
      continue;
    }
    after.members.push_back(member);
    if (member.role == MemberRole::voter_to_learner) {
      after.members.back().role = MemberRole::learner;
    }
  }
  after.removed = removed_after(joint, after.members);
  ensure(!is_joint(after) && !voters_of(after.members).empty(), "the final configuration has a voter (R-405)");
  return after;
}

bool can_decide(const Configuration& configuration) {
  const auto is_usable = [](const QuorumSystem& set) {
    return set.voters.size() <= voters_max && set.is_quorum(set.voters);
  };
  return is_usable(incoming_quorums(configuration)) &&
         (!is_joint(configuration) || is_usable(outgoing_quorums(configuration)));
}

Result<void> check_target(const Configuration& current, const std::vector<Member>& target, const QuorumGroups& groups) {
  const auto refuse = [](std::string why) { return failure(ErrorCode::refused, std::move(why)); };
  const std::vector<NodeId> voters = voters_of(target);
  if (voters.empty()) {
    return refuse("a cluster needs at least one voter");
  }
  if (voters.size() > voters_max) {
    return refuse("a cluster has at most 7 voters; make the others observers");
  }
  if (!are_well_formed(groups) || !QuorumSystem{.voters = voters, .groups = groups}.is_quorum(voters)) {
    return refuse("these voters have no quorum under the groups and weights (R-440)");
  }
  // While the change is under way, the configuration holds both the old and the new members.
  const auto joining =
      std::ranges::count_if(target, [&](const Member& each) { return find_member(current, each.id) == nullptr; });
  if (current.members.size() + static_cast<std::size_t>(joining) > limits::servers_max) {
    return refuse("a cluster has at most 254 servers; remove some first");
  }
  for (auto member = target.begin(); member != target.end(); ++member) {
    const std::string name = "server " + std::to_string(raw(member->id));
    if (member->id == NodeId{} || (member->role != MemberRole::voter && member->role != MemberRole::learner)) {
      return refuse(name + " cannot be a member in this form");
    }
    if (member->address.size() > address_bytes_max) {
      return refuse("the line of " + name + " is longer than " + std::to_string(address_bytes_max) + " bytes");
    }
    if (std::any_of(std::next(member), target.end(), [&](const Member& other) { return other.id == member->id; })) {
      return refuse(name + " is named twice");
    }
    if (!member->address.empty() && std::any_of(std::next(member), target.end(), [&](const Member& other) {
          return other.address == member->address && !shares_address(current, *member, other);
        })) {
      return refuse(name + " has the address of another member");
    }
    if (std::ranges::any_of(current.removed,
                            [&](const RemovedMember& gone) { return same_incarnation(*member, gone); })) {
      return refuse(name + " was removed with this data directory; start it with an empty one (R-413)");
    }
    const Member* known = find_member(current, member->id);
    if (known != nullptr && !is_awaited(*known) &&
        (known->incarnation_high != member->incarnation_high || known->incarnation_low != member->incarnation_low)) {
      return refuse(name + " is a member with another data directory; remove that one first (R-118)");
    }
  }
  return {};
}

}  // namespace quorate::raft
