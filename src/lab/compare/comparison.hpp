#pragma once

// One workload on Raft, Multi-Paxos, Zab and Basic Paxos (L-504), and the figures of the plots that go with it.
// docs/lab/comparison.md describes each experiment. Figures are means over the seeds; times are simulated milliseconds.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace quorate::lab::compare {

inline constexpr unsigned servers = 5;
inline constexpr unsigned steady_writes = 50;
inline constexpr unsigned missed_writes = 100;
inline constexpr std::uint64_t seeds_max = 1000;
inline constexpr std::array<std::string_view, 3> site_names{"A", "B", "C"};

struct Consensus {
  std::string protocol;
  double messages_per_commit = 0;
  double round_trips_per_commit = 0;
  double disk_writes_per_commit = 0;
  double commit_ms = 0;
  double idle_messages_per_second = 0;
  double failover_ms = 0;
  double failover_messages = 0;
  double recovery_messages = 0;
  double recovery_bytes = 0;
  // A write's latency for a client at each site (HA-07). Site A is the one that is lost, so its second figure is 0.
  std::array<double, 3> site_ms{};
  std::array<double, 3> site_ms_after_loss{};
};

// From a write's acknowledgement until every replica has applied it.
struct Window {
  std::string style;
  double ms = 0;
};

struct GossipRounds {
  unsigned members = 0;
  double rounds = 0;
  double rounds_with_loss = 0;  // 10 % of the messages.
};

struct Comparison {
  std::uint64_t seeds = 0;
  std::vector<Consensus> consensus;
  std::vector<Window> windows;
  std::vector<GossipRounds> gossip;
};

// Runs the seeds 1 to `seeds`. Fails if a protocol violates an invariant or stops making progress.
[[nodiscard]] Result<Comparison> measure(std::uint64_t seeds);

}  // namespace quorate::lab::compare
