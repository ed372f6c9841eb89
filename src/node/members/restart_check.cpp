#include "node/members/restart_check.hpp"

#include <algorithm>
#include <vector>

namespace quorate::node {

namespace {

// What a dead process has sent may still arrive, and a pause of this server makes old input look new. Proof of life
// therefore takes both time and several round trips.
constexpr std::int64_t proof_ms_min = 2000;
constexpr std::int64_t proof_election_timeouts = 2;
constexpr unsigned proof_answers = 4;
// The wait for an answer on a half-open link when the newcomer has bound the incumbent's own address.
constexpr std::int64_t same_address_wait_ms = 300;

}  // namespace

formats::Verdict RestartCheck::judge(std::uint64_t start, const formats::Origin& origin, const Incumbent& incumbent,
                                     std::int64_t election_ms, MonoTime now) {
  if (start <= incumbent.start) {
    return formats::Verdict::welcome;  // Another connection of a process that was admitted.
  }
  const bool are_addresses_known = origin.address != 0 && incumbent.address != 0;
  // A volume snapshot is not marked as a copy. At a new address, its missing entries distinguish it from a member that
  // has moved. At the old address, a crash could also explain missing entries.
  const bool is_old_snapshot = are_addresses_known && origin.address != incumbent.address && !origin.has_had_leader &&
                               origin.last_index < incumbent.held;
  if ((origin.is_copy || is_old_snapshot) && incumbent.is_dispensable) {
    return formats::Verdict::copy;
  }
  if (!incumbent.heard) {
    return formats::Verdict::welcome;
  }
  if (start != start_) {
    start_ = start;
    since_ = pinged_ = now;
    answers_ = 0;
  }
  if (*incumbent.heard > pinged_) {
    pinged_ = now;
    ++answers_;
  }
  const std::int64_t proof_ms = std::max(proof_ms_min, proof_election_timeouts * election_ms);
  if (answers_ >= proof_answers && *incumbent.heard >= after_ms(since_, proof_ms)) {
    return formats::Verdict::copy;
  }
  // Two processes cannot bind the same address. So if the newcomer has bound the incumbent's address, a short silence
  // proves the incumbent dead. Any other newcomer waits until the links time out.
  const bool is_in_its_place =
      are_addresses_known && origin.address == incumbent.address && origin.is_bound && !origin.is_copy;
  return is_in_its_place && now >= after_ms(pinged_, same_address_wait_ms) ? formats::Verdict::welcome
                                                                           : formats::Verdict::contested;
}

bool has_majority(const raft::Configuration& configuration, const std::function<bool(NodeId)>& is_present) {
  const auto is_majority = [&is_present](const std::vector<NodeId>& voters) {
    return 2 * std::ranges::count_if(voters, is_present) > std::ssize(voters);
  };
  std::vector<NodeId> incoming;
  for (const raft::Member& member : configuration.members) {
    if (member.role == raft::MemberRole::voter) {
      incoming.push_back(member.id);
    }
  }
  return is_majority(incoming) && (!raft::is_joint(configuration) || is_majority(configuration.outgoing));
}

}  // namespace quorate::node
