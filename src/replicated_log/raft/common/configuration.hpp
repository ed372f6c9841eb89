#pragma once

// The list of members that a configuration entry carries (dissertation chapter 4).

#include <cstdint>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/quorum_system.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// The last two roles occur only in a joint configuration. They mark old voters that are not among the new ones.
enum class MemberRole : std::uint8_t {
  voter = 1,
  learner = 2,           // It receives all entries, but does not vote or count toward a commit.
  learner_to_voter = 3,  // Only the stored format has this. The core uses `learner` until the promotion.
  voter_to_learner = 4,  // It becomes a learner when the joint configuration ends.
  leaving = 5,           // It is removed when the joint configuration ends.
};

struct Member {
  NodeId id{};
  // The random identity of the member's data directory. Both halves are 0 for a learner that has never run. Such a
  // learner may join with any data directory, which is safe because it has no vote.
  std::uint64_t incarnation_high = 0;
  std::uint64_t incarnation_low = 0;
  MemberRole role = MemberRole::voter;
  std::string address = {};  // The host uses this to reach the member. It may be empty.

  friend bool operator==(const Member&, const Member&) = default;
};

// A tombstone. A data directory that has been removed can never be a member again.
struct RemovedMember {
  NodeId id{};
  std::uint64_t incarnation_high = 0;
  std::uint64_t incarnation_low = 0;

  friend auto operator<=>(const RemovedMember&, const RemovedMember&) = default;
};

// In a joint configuration, `outgoing` holds the old voters, all of which are in `members` too. Otherwise it is empty.
// Each list is sorted, and has no duplicates.
struct Configuration {
  std::vector<Member> members;
  std::vector<NodeId> outgoing = {};
  std::vector<RemovedMember> removed = {};
  bool leaves_automatically = false;  // The leader ends this joint configuration as soon as it is committed.
  QuorumGroups groups = {};           // The groups and weights of the new voters.
  QuorumGroups outgoing_groups = {};  // Those of the old voters, in a joint configuration.

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

[[nodiscard]] inline bool is_joint(const Configuration& configuration) {
  return !configuration.outgoing.empty();
}
// The placeholder incarnation (with a high half of 0) of a voter that was added before it had ever run. Such a voter
// counts when the size of a majority is computed, but cannot vote or acknowledge until a configuration entry records
// its real incarnation.
inline constexpr std::uint64_t vacant_incarnation_low = UINT64_MAX;
// Returns whether the member has never run. The first server that joins with this id becomes that member.
[[nodiscard]] inline bool is_awaited(const Member& member) {
  return member.incarnation_high == 0 && (member.incarnation_low == vacant_incarnation_low ||
                                          (member.role == MemberRole::learner && member.incarnation_low == 0));
}
[[nodiscard]] const Member* find_member(const Configuration& configuration, NodeId id);
// Returns whether the server is among the new voters or the old ones.
[[nodiscard]] bool is_voter(const Configuration& configuration, NodeId id);
// Returns the quorum system of the new voters, or that of the old ones in a joint configuration.
[[nodiscard]] QuorumSystem incoming_quorums(const Configuration& configuration);
[[nodiscard]] QuorumSystem outgoing_quorums(const Configuration& configuration);
// Returns whether either set of voters has groups.
[[nodiscard]] inline bool has_groups(const Configuration& configuration) {
  return !configuration.groups.empty() || !configuration.outgoing_groups.empty();
}

// Converts between a configuration and the bytes of its entry. The host supplies it, because the module `formats`
// depends on this one.
struct ConfigurationCodec {
  Blob (*encode)(const Configuration& configuration) = nullptr;
  Result<Configuration> (*decode)(ByteView bytes) = nullptr;
};

}  // namespace quorate::raft
