#include "replicated_log/node/state/voter_clocks.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <utility>
#include <vector>

namespace quorate::node {

void VoterClocks::keep_members(const raft::Configuration& configuration, NodeId self) {
  std::erase_if(readings_, [&](const auto& reading) {
    return reading.first != self && raft::find_member(configuration, reading.first) == nullptr;
  });
}

// During joint consensus only the new voters count. Each is one independent witness, whatever its weight. With weights,
// a cluster may serve before most of its voters have ever run, so those are left out.
std::optional<VoterClocks::Majority> VoterClocks::majority(const raft::Configuration& configuration, MonoTime now,
                                                           std::int64_t age_ms_max) const {
  std::vector<std::int64_t> times;
  std::vector<NodeId> heard;
  std::size_t voters = 0;
  for (const raft::Member& member : configuration.members) {
    const auto found = readings_.find(member.id);
    const Reading* reading = found == readings_.end() ? nullptr : &found->second;
    const bool is_vacant = !configuration.groups.empty() && raft::is_awaited(member);
    if (member.role != raft::MemberRole::voter || is_vacant) {
      continue;
    }
    ++voters;
    if (reading != nullptr && elapsed_us(reading->at, now) <= age_ms_max * 1000) {
      times.push_back(raw(reading->wall) + elapsed_us(reading->at, now) / 1000);
      heard.push_back(member.id);
    }
  }
  // A quorum that is no majority needs the time too. Its own clocks then decide, but never a single one.
  const bool is_small_quorum =
      heard.size() > 1 && heard.size() <= voters / 2 && raft::incoming_quorums(configuration).is_quorum(heard);
  const std::size_t needed = (is_small_quorum ? heard.size() : voters) / 2 + 1;
  if (times.size() < needed) {
    return std::nullopt;
  }
  std::ranges::sort(times, std::greater());
  const std::int64_t time = times[needed - 1];
  const auto agrees = [time](std::int64_t other) { return std::abs(other - time) < clock_tolerance_ms; };
  return Majority{.time = WallTime{time},
                  .is_agreed = std::cmp_greater_equal(std::ranges::count_if(times, agrees), needed),
                  .is_alone = voters == 1};
}

}  // namespace quorate::node
