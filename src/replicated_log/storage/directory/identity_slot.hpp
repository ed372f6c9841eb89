#pragma once

// The contents and the encoding of the file `identity` (docs/internals/formats/data-directory.md). It identifies the
// server, and holds facts about the log that must survive damage to the log. The file has two checksummed slots, which
// are written in turn.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/raft/common/types.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

// Identifies a server, its cluster and its data directory. It is durable from the first start on.
struct Identity {
  std::uint64_t cluster_high = 0;  // Both halves are 0 until the server has joined a cluster.
  std::uint64_t cluster_low = 0;
  NodeId node{};
  std::uint64_t incarnation_high = 0;
  std::uint64_t incarnation_low = 0;
  // The start counter. Each start raises it durably before the server forwards any write.
  std::uint64_t starts = 0;

  friend bool operator==(const Identity&, const Identity&) = default;
};

// The mark is a summary of the log that is stored in the identity file, so that recovery can tell what a damaged log
// has lost. The term, the vote and the configuration are durable here before the server acts on them. The other
// fields lag by up to a second.
struct LogMark {
  raft::HardState hard_state{};
  raft::LogId configuration{};   // The newest configuration entry in the log, or a later position.
  std::uint64_t end = 0;         // The log_position() after the last durable record that has contents.
  std::uint64_t generation = 0;  // The generation of the segment that contains `end`.
  raft::LogId last{};            // The last entry before `end`.
  bool is_final = false;         // The server stopped cleanly, so no entry follows `end`.
  bool is_current = false;       // Every flush writes the mark, so nothing after `end` was acknowledged.

  friend bool operator==(const LogMark&, const LogMark&) = default;
};

// If a start cannot read the end of the log, it records these facts, so that a later start can try again.
struct UnreadEnd {
  std::uint64_t segment = 0;  // The old log's newest segment, or 0 if there is nothing to read again.
  LogMark mark{};             // The old log's mark. Only `end`, `generation` and `last` are stored.
  // If this repair has cut the log several times, the highest StoredLoss::ceiling of the other cuts.
  raft::LogId other_ceiling{};

  friend bool operator==(const UnreadEnd&, const UnreadEnd&) = default;
};

// Records that a start has cut damage out of the log, and that entries may still be missing.
struct StoredLoss {
  raft::LogId ceiling{};              // The old log did not go beyond this position.
  raft::LogId configuration{};        // The old log's newest configuration entry, or a later position.
  std::uint64_t first_segment = 0;    // The new log's first segment. Earlier ones belong in the folder `salvage`.
  std::optional<UnreadEnd> unread{};  // Empty if release 0.3.0 has recorded the loss.

  friend bool operator==(const StoredLoss&, const StoredLoss&) = default;
};

struct IdentitySlot {
  std::uint64_t number = 0;  // Counts the writes of the file. The slot with the higher number is the current one.
  Identity identity;
  std::uint64_t newest_segment = 0;
  bool is_in_doubt = false;
  std::uint64_t birth = 0;  // The sum of the creation times of the file and its directory, or 0 if unknown.
  // Releases before 0.3.0 ignore and erase these two fields. A loss is stored only together with a mark.
  std::optional<LogMark> mark{};
  std::optional<StoredLoss> loss{};
};

// Each slot fills a block of its own, so that a torn write of one cannot touch the other.
inline constexpr std::size_t slot_bytes = 4096;

[[nodiscard]] std::string encode_slot(const IdentitySlot& slot);
// Returns nothing if the slot is invalid, as after a torn write. It fails with ErrorCode::unsupported if a newer
// version wrote the slot. `path` is used in that error's message.
Result<std::optional<IdentitySlot>> decode_slot(ByteView bytes, const std::string& path);

// Returns the later of two hard states of one server. That is the one with the higher term or, within one term, the one
// with a vote.
[[nodiscard]] raft::HardState later_of(const raft::HardState& a, const raft::HardState& b);

}  // namespace quorate::storage
