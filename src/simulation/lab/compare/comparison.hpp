#pragma once

// Compares Raft, Multi-Paxos, Zab and Basic Paxos under one workload (L-504). docs/lab/comparison.md describes each
// experiment. Each measurement has one value for each seed. Times are simulated milliseconds.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/compare/sample.hpp"
#include "support/base/result.hpp"

namespace quorate::lab::compare {

inline constexpr unsigned servers = 5;
inline constexpr unsigned steady_writes = 50;
inline constexpr unsigned missed_writes = 100;
inline constexpr std::uint64_t usual_seeds = 100;
inline constexpr std::uint64_t seeds_max = 1000;
inline constexpr std::array<std::string_view, 3> site_names{"A", "B", "C"};

struct Consensus {
  std::string protocol;
  Sample messages_per_commit{};
  Sample notices_per_commit{};  // The messages that only announce a commit.
  Sample round_trips_per_commit{};
  Sample disk_writes_per_commit{};
  Sample commit_ms{};
  Sample idle_messages_per_second{};
  Sample failover_ms{};
  Sample timeout_ms{};  // The part of the failover until the first server notices the crash.
  Sample failover_messages{};
  Sample recovery_messages{};
  Sample recovery_bytes{};
  // The write latency for a client at each site, before and after site A is lost (HA-07). Site A has no value after.
  std::array<Sample, 3> site_ms{};
  std::array<Sample, 3> site_ms_after_loss{};
  Sample leader_in_c{};  // 100 if the server in C leads after the loss, and otherwise 0.
};

// The inconsistency window: the time from a write's acknowledgement until every replica has the write.
struct Window {
  std::string style;
  Sample ms{};
};

struct GossipRounds {
  unsigned members = 0;
  Sample rounds{};
  Sample rounds_with_loss{};  // The rounds needed when 10 % of the messages are lost.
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
