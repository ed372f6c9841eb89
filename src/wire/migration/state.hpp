#pragma once

// The replicated state of a live migration, besides the tree (docs/internals/formats/migration.md).

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"

namespace quorate::wire {

inline constexpr std::size_t migration_text_bytes_max = 64U << 10;  // Of each text below.

enum class MigrationPhase : std::uint8_t {
  none,       // The cluster has never followed ZooKeeper.
  copying,    // The tree is not a state that ZooKeeper has committed.
  following,  // The tree is ZooKeeper's at `zxid`.
  switching,  // The same, and the attempt `attempt` is open.
  done,       // Quorate has taken over.
};

struct MigrationState {
  // ZooKeeper's tree digest (M-205).
  struct Digest {
    std::array<std::uint64_t, 3> sums{};  // By Charset.
    std::uint8_t charsets = 7;            // A bit for each whose sum equalled ZooKeeper's last. 0 is final.
    std::int64_t compared = 0;            // The last transaction that had a digest, or the first that differed.

    [[nodiscard]] bool differs() const { return charsets == 0; }
    friend bool operator==(const Digest&, const Digest&) = default;
  };
  // The last comparison with a second snapshot (M-206).
  struct Verification {
    std::int64_t zxid = 0;
    std::int64_t time_ms = 0;  // 0: there has been none.
    std::string difference = {};

    friend bool operator==(const Verification&, const Verification&) = default;
  };
  // The extremes that ZooKeeper has held since the copy was made, to be compared with this cluster's settings.
  struct Survey {
    std::uint64_t largest_bytes = 0;  // Of a znode's path and data together.
    std::string largest_path = {};    // Shortened.
    std::uint64_t longest_path_bytes = 0;
    std::uint64_t most_acl_entries = 0;
    std::uint64_t longest_quota_bytes = 0;  // Of the data of a quota's limits.
    bool has_ttl = false;
    std::vector<std::string> schemes = {};  // Of ACL entries, ascending; at most 16.
    std::int32_t shortest_timeout_ms = 0;
    std::int32_t longest_timeout_ms = 0;

    friend bool operator==(const Survey&, const Survey&) = default;
  };

  MigrationPhase phase = MigrationPhase::none;
  std::int64_t zxid = 0;  // ZooKeeper's last one that the copy has.
  // A transaction by which a sealer recognizes the ensemble's log (M-301).
  std::int64_t anchor_zxid = 0;
  std::int64_t anchor_time = 0;
  std::string ensemble = {};  // The text of ZooKeeper's configuration.
  std::string fault = {};     // Why the copy cannot go on. Only a reset clears it.
  Digest digest = {};
  Verification verification = {};
  Survey survey = {};
  std::uint64_t attempt = 0;    // The newest one; they are numbered from 1.
  bool ignores_digest = false;  // In that attempt.
  bool has_tail = false;        // It has added transactions that ZooKeeper may never commit.
  std::string abort_reason = {};
  std::int64_t switched_ms = 0;     // The log's time of the take-over.
  std::int64_t timers_from_ms = 0;  // No session's timeout runs before (M-308).

  // While this holds, the tree belongs to ZooKeeper and the cluster takes no write of its own.
  [[nodiscard]] bool is_mirroring() const { return phase != MigrationPhase::none && phase != MigrationPhase::done; }
  friend bool operator==(const MigrationState&, const MigrationState&) = default;
};

void encode_migration_state(std::string& out, const MigrationState& state);
[[nodiscard]] std::optional<MigrationState> decode_migration_state(ByteView bytes);

}  // namespace quorate::wire
