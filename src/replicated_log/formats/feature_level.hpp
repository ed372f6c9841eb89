#pragma once

// The feature level says which formats a cluster has agreed to write. It is a replicated number, stored in each
// snapshot and in the first entry of each term. A special log entry raises it once every member can read the higher
// level, so two versions can serve together during a rolling upgrade. A binary reads every level up to its own, and
// fails with `unsupported` on data of a higher level.

#include <cstdint>
#include <string>

namespace quorate::formats {

// The level at which every cluster starts.
inline constexpr std::uint32_t first_feature_level = 1;

// Servers with id 0 or above 254 may be added to the cluster.
inline constexpr std::uint32_t extended_ids_level = 2;

// ACL entries may name the schemes sasl and x509 (zookeeper/tree/acl/scheme_ids.hpp).
inline constexpr std::uint32_t acl_schemes_level = 3;

// Log entries may hold ClickHouse Keeper's writes, alone or in a multi (KE-601).
inline constexpr std::uint32_t keeper_level = 4;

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

// The library's snapshots may have attached files. This shares a level with imported stats, because both
// features came in the same release.
inline constexpr std::uint32_t attachments_level = imported_stats_level;

// Configurations and reconfig requests may have groups and weights.
inline constexpr std::uint32_t groups_level = 10;

// Log entries may widen the sequence counters, and snapshots and the journal may hold counters beyond 31 bits (S-250).
inline constexpr std::uint32_t wide_counters_level = 11;
// Log entries may hold changeAccess, and snapshots may hold access rules.
inline constexpr std::uint32_t access_level = 12;

// Log entries may hold guardedSetACL (U-206).
inline constexpr std::uint32_t guarded_acl_level = 13;

// Returns whether the cluster is raised to this level only when a request first needs it.
constexpr bool is_raised_on_demand(std::uint32_t level) {
  return level >= local_addresses_level && level <= guarded_acl_level;
}

// Returns the level to raise a cluster to when all its members can read level `common`. A raise rules out a downgrade
// to the previous version, so a cluster moves to levels 2 to 4 only if it uses their features. Levels 5 to 13 are never
// chosen here, because they are raised on demand.
constexpr std::uint32_t level_to_use(std::uint32_t common, bool may_get_extended_ids, bool has_acl_schemes = false,
                                     bool has_keeper_extensions = false) {
  if (is_raised_on_demand(common)) {
    common = keeper_level;
  }
  if (common == keeper_level && !has_keeper_extensions) {
    common = acl_schemes_level;
  }
  if (common == acl_schemes_level && !has_acl_schemes) {
    common = extended_ids_level;
  }
  return common == extended_ids_level && !may_get_extended_ids ? first_feature_level : common;
}

// The setting maxFeatureLevel pins a cluster: no member lets the level rise above its own pin. 0 is no pin.
constexpr std::uint32_t within_pin(std::uint32_t level, std::uint32_t pin) {
  return pin != 0 && pin < level ? pin : level;
}

// Returns the end of a sentence that begins with what cannot be done, such as "The first rule ".
inline std::string needs_level_text(std::uint32_t level) {
  return "needs feature level " + std::to_string(level) +
         ". All members must be up, run a release that has this level, and have no lower maxFeatureLevel";
}

// Returns a sentence without its full stop, for a command that has raised the level.
inline std::string raised_level_text(std::uint32_t from, std::uint32_t to) {
  return "the cluster's feature level was raised from " + std::to_string(from) + " to " + std::to_string(to) +
         ", so its servers can no longer be downgraded to a release without that level";
}

// Returns the highest level that this binary can read and write.
[[nodiscard]] std::uint32_t known_feature_level();

}  // namespace quorate::formats
