#pragma once

// The feature level says which formats a cluster has agreed to write. It is a replicated number, stored in each
// snapshot and in the first entry of each term. A special log entry raises it once every member can read the higher
// level, so two versions can serve together during a rolling upgrade. A binary reads every level up to its own, and
// fails with `unsupported` on data of a higher level.

#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::formats {

// ---- The levels of stored data. Only replay and the readers tell them apart (docs/internals/formats/entry.md).

// The level of an empty log.
inline constexpr std::uint32_t first_feature_level = 1;

// Servers with id 0 or above 254 may be added to the cluster.
inline constexpr std::uint32_t extended_ids_level = 2;

// A reconfig may give several servers the same address if it does not identify a machine (protocol 12.2).
inline constexpr std::uint32_t local_addresses_level = 5;

// Log entries may hold raiseCounter, alone or in a multi (H-506).
inline constexpr std::uint32_t counters_level = 6;

// Log entries and snapshots may hold the steps and the state of a live migration (M-202).
inline constexpr std::uint32_t migration_level = 7;

// Log entries may hold a correction of the cluster's time or an erasure of the history. Snapshots may hold the
// resulting state.
inline constexpr std::uint32_t corrections_level = 8;

// A multi in a log entry may hold importZnode (U-205).
inline constexpr std::uint32_t imported_stats_level = 9;

// Configurations and reconfig requests may have groups and weights.
inline constexpr std::uint32_t groups_level = 10;

// Log entries may widen the sequence counters, and snapshots and the journal may hold counters beyond 31 bits (S-250).
inline constexpr std::uint32_t wide_counters_level = 11;

// Log entries may hold changeAccess, and snapshots may hold access rules.
inline constexpr std::uint32_t access_level = 12;

// Log entries may hold guardedSetACL (U-206).
inline constexpr std::uint32_t guarded_acl_level = 13;

// A sequential create at the end of a znode's 31-bit counter widens that one counter (S-253).
inline constexpr std::uint32_t self_widening_level = 14;

// ---- The level of a running cluster.

// Every release that can connect to this one reads this level. No server proposes a lower one.
inline constexpr std::uint32_t base_feature_level = 13;

// The highest level of this release. Code that runs in a server asks known_feature_level() instead.
inline constexpr std::uint32_t release_feature_level = 14;

// The setting maxFeatureLevel pins a cluster: no member lets the level rise above its own pin. 0 is no pin.
constexpr std::uint32_t within_pin(std::uint32_t level, std::uint32_t pin) {
  return pin != 0 && pin < level ? pin : level;
}

// Returns the words with which any request is refused while `obstacle` keeps the level from rising. `obstacle` is a
// clause that names the members, such as "server 3 has maxFeatureLevel=12".
inline std::string level_refusal(std::string_view obstacle) {
  return "this needs a higher feature level, but " + std::string(obstacle);
}

// Returns the highest level that this binary can read and write.
[[nodiscard]] std::uint32_t known_feature_level();

}  // namespace quorate::formats
