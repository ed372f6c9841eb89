#pragma once

// The replicated state of a live migration, besides the tree (docs/internals/formats/migration.md).

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"

namespace quorate::wire {

inline constexpr std::size_t migration_text_bytes_max = 64U << 10;  // The limit for each string in MigrationState.

enum class MigrationPhase : std::uint8_t {
  none,       // The cluster has never followed ZooKeeper.
  copying,    // The tree does not match a committed state of ZooKeeper yet.
  following,  // The tree equals ZooKeeper's tree at MigrationState::zxid.
  switching,  // Like `following`, and a switch attempt is in progress.
  done,       // Quorate has taken over.
};

struct MigrationState {
  // ZooKeeper's tree digest (M-205).
  struct Digest {
    std::array<std::uint64_t, 3> sums{};  // The digest under each Charset.
    // One bit for each Charset whose sum matched ZooKeeper's last digest. Once 0, it stays 0.
    std::uint8_t charsets = 7;
    std::int64_t compared = 0;  // The last transaction that had a digest, or the first that differed.

    [[nodiscard]] bool differs() const { return charsets == 0; }
    friend bool operator==(const Digest&, const Digest&) = default;
  };
  // The result of last comparing the copy with another snapshot from ZooKeeper (M-206).
  struct Verification {
    std::int64_t zxid = 0;
    std::int64_t time_ms = 0;  // 0 if no comparison has run.
    std::string difference = {};

    friend bool operator==(const Verification&, const Verification&) = default;
  };
  // The extreme values seen in ZooKeeper's data since the copy was made. They are checked against this cluster's
  // limits.
  struct Survey {
    std::uint64_t largest_bytes = 0;  // The largest size of a znode's path plus data.
    std::string largest_path = {};    // That znode's path, possibly shortened.
    std::uint64_t longest_path_bytes = 0;
    std::uint64_t most_acl_entries = 0;
    std::uint64_t longest_quota_bytes = 0;  // The longest data of a quota limits znode.
    bool has_ttl = false;
    std::vector<std::string> schemes = {};  // Up to 16 of the ACL schemes in use, sorted.
    std::int32_t shortest_timeout_ms = 0;
    std::int32_t longest_timeout_ms = 0;

    friend bool operator==(const Survey&, const Survey&) = default;
  };

  MigrationPhase phase = MigrationPhase::none;
  std::int64_t zxid = 0;  // The last ZooKeeper zxid applied to the copy.
  // A known transaction. A sealer, which stops a ZooKeeper server for the switch, looks for it to confirm that it
  // reads the right ensemble's log (M-301).
  std::int64_t anchor_zxid = 0;
  std::int64_t anchor_time = 0;
  std::string ensemble = {};  // The text of ZooKeeper's configuration.
  std::string fault = {};     // Why the copy cannot go on. Only a reset clears it.
  Digest digest = {};
  Verification verification = {};
  Survey survey = {};
  std::uint64_t attempt = 0;    // The number of the latest switch attempt, counted from 1.
  bool ignores_digest = false;  // That attempt tolerates a digest mismatch.
  bool has_tail = false;        // That attempt has applied transactions that ZooKeeper may never commit.
  std::string abort_reason = {};
  std::int64_t switched_ms = 0;     // The log's time of the take-over.
  std::int64_t timers_from_ms = 0;  // Session timeouts do not start to run before this time (M-308).

  // Returns whether the tree mirrors ZooKeeper, in which case the cluster accepts no writes of its own.
  [[nodiscard]] bool is_mirroring() const { return phase != MigrationPhase::none && phase != MigrationPhase::done; }
  friend bool operator==(const MigrationState&, const MigrationState&) = default;
};

void encode_migration_state(std::string& out, const MigrationState& state);
[[nodiscard]] std::optional<MigrationState> decode_migration_state(ByteView bytes);

}  // namespace quorate::wire
