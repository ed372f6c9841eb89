#pragma once

// The comparison of the copies that an ensemble's servers have imported (docs/internals/import.md). Pure functions.
//
// ZooKeeper acknowledges a write once a majority of its voters has logged it, and elects the server with the highest
// (currentEpoch, last zxid) among a majority. The same choice among imported copies keeps every acknowledged write.
// With groups and weights, their quorums take the place of majorities.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/paxos/cluster.hpp"
#include "support/base/ids.hpp"
#include "support/base/quorum_system.hpp"
#include "zookeeper/migrate/loader.hpp"

namespace quorate::migrate {

inline constexpr std::size_t marks_max = 256;

// What the other servers need to know about one server's imported data.
struct Copy {
  NodeId server{};
  paxos::ClusterId cluster;  // Generated randomly by the import. The cluster gets this id if it starts from this copy.
  std::uint32_t current_epoch = 0;
  std::int64_t last_zxid = 0;
  std::vector<NodeId> voters;  // The voters in the configuration file, ascending. Empty for a standalone server.
  std::vector<NodeId> recorded_voters;  // The voters in /zookeeper/config, ascending. May be empty.
  // The zxids and times of up to marks_max sampled transactions, ascending. They show whether two copies come from the
  // same ensemble.
  std::vector<Stamp> marks;
  bool has_loss = false;  // The data was imported despite damage, so writes may be missing.
  // The server's logs end before its snapshot does. Such a copy counts towards a majority, but the cluster cannot start
  // from it.
  bool is_partial = false;
  QuorumGroups groups = {};           // The groups and weights of `voters`.
  QuorumGroups recorded_groups = {};  // Those of `recorded_voters`.

  [[nodiscard]] QuorumSystem quorums() const { return {.voters = voters, .groups = groups}; }
  [[nodiscard]] QuorumSystem recorded_quorums() const { return {.voters = recorded_voters, .groups = recorded_groups}; }
};

// Returns a sample of transactions for Copy::marks, chosen so that the samples of two servers of the same ensemble are
// likely to overlap.
[[nodiscard]] std::vector<Stamp> sample_history(const Loaded& loaded);
// Returns the ids of the voters that are listed in /zookeeper/config, ascending.
[[nodiscard]] std::vector<NodeId> recorded_voters(const DataTree& tree);
// Returns the groups and weights in /zookeeper/config, or none if they are malformed.
[[nodiscard]] QuorumGroups recorded_groups(const DataTree& tree);

// Returns whether the copy counts towards a majority. It must be a voter's copy with every write that the voter
// acknowledged, which rules out observers, servers that never held data, and copies with losses.
[[nodiscard]] bool counts(const Copy& copy);

// Returns a reason why the two copies cannot come from the same ensemble, or nothing if they can.
[[nodiscard]] std::optional<std::string> find_conflict(const Copy& one, const Copy& other);

// Returns whether both copies are taken to come from one ensemble: their samples share a transaction, or `copy` has no
// sample.
[[nodiscard]] bool is_related(const Copy& copy, const Copy& newer);

// `origin` is the copy that was chosen for the cluster. Returns why it must not replace this server's copy `own`, or
// nothing if it may.
[[nodiscard]] std::optional<std::string> find_objection(const Copy& own, const Copy& origin);

struct Verdict {
  enum class Kind : std::uint8_t { wait, refuse, start };
  Kind kind = Kind::wait;
  const Copy* origin = nullptr;  // For `start`: the copy that has every acknowledged write.
  std::string reason;            // For the operator.
};
// Chooses among `copies`, of which each server has at most one. `voters` are the voters in the server lines.
[[nodiscard]] Verdict compare(std::span<const NodeId> voters, std::span<const Copy> copies,
                              const QuorumGroups& groups = {});

// Returns a text such as "server 2 (epoch 4, zxid 0x40000011a)".
[[nodiscard]] std::string describe(const Copy& copy);

}  // namespace quorate::migrate
