#pragma once

// The comparison of the copies that an ensemble's servers have imported (docs/internals/import.md). Pure functions.
//
// ZooKeeper acknowledges a write once a majority of its voters has logged it, and elects the server with the highest
// (currentEpoch, last zxid) among a majority. The same choice among imported copies keeps every acknowledged write.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "migrate/loader.hpp"
#include "paxos/cluster.hpp"

namespace quorate::migrate {

inline constexpr std::size_t marks_max = 256;

// What the other servers need to know about one server's imported data.
struct Copy {
  NodeId server{};
  paxos::ClusterId cluster;  // Generated randomly by the import. The cluster gets this id if it starts from this copy.
  std::uint32_t current_epoch = 0;
  std::int64_t last_zxid = 0;
  std::vector<NodeId> voters;           // From the server lines, ascending. Empty for a standalone server.
  std::vector<NodeId> recorded_voters;  // From /zookeeper/config, ascending. Empty if that lists none.
  std::vector<Stamp> marks;             // A sample of its transactions, ascending; at most marks_max.
  bool has_loss = false;                // It was imported in spite of damage.
  bool is_partial = false;  // The copy counts towards a majority, but cannot be chosen (Loaded::is_partial).
};

// Chooses transactions that other copies of the same ensemble are likely to know too.
[[nodiscard]] std::vector<Stamp> sample_history(const Loaded& loaded);
// The participants that /zookeeper/config names, ascending.
[[nodiscard]] std::vector<NodeId> recorded_voters(const DataTree& tree);

// Returns whether the copy counts towards a majority. It must be a voter's copy with every write that the voter
// acknowledged, which rules out observers, servers that never held data, and copies with losses.
[[nodiscard]] bool counts(const Copy& copy);

// Returns a reason why the two copies cannot come from the same ensemble, or nothing if they can.
[[nodiscard]] std::optional<std::string> find_conflict(const Copy& one, const Copy& other);

// Returns whether both copies are taken to come from one ensemble: their samples share a transaction, or `copy` has no
// sample.
[[nodiscard]] bool is_related(const Copy& copy, const Copy& newer);

// Returns a reason why the copy `own` must not be discarded in favour of `origin`, or nothing if it may be.
[[nodiscard]] std::optional<std::string> find_objection(const Copy& own, const Copy& origin);

struct Verdict {
  enum class Kind : std::uint8_t { wait, refuse, start };
  Kind kind = Kind::wait;
  const Copy* origin = nullptr;  // For `start`: the copy that has every acknowledged write.
  std::string reason;            // For the operator.
};
// Chooses among `copies`, of which each server has at most one. `voters` are the voters in the server lines.
[[nodiscard]] Verdict compare(std::span<const NodeId> voters, std::span<const Copy> copies);

// "server 2 (epoch 4, zxid 0x40000011a)"
[[nodiscard]] std::string describe(const Copy& copy);

}  // namespace quorate::migrate
