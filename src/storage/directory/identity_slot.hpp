#pragma once

// The contents of the file `identity`, and their bytes (docs/internals/formats/data-directory.md): who the server is,
// and what it knows about its log without reading it.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "raft/common/types.hpp"

namespace quorate::storage {

// Durable from the first start on. Two alternating checksummed slots in one file.
struct Identity {
  std::uint64_t cluster_high = 0;  // 0, 0: not yet part of a cluster.
  std::uint64_t cluster_low = 0;
  NodeId node{};
  std::uint64_t incarnation_high = 0;
  std::uint64_t incarnation_low = 0;
  std::uint64_t starts = 0;  // Raised durably by each start, before the first write leaves.

  friend bool operator==(const Identity&, const Identity&) = default;
};

// Evidence about the log that is kept apart from it. The term, the vote and the configuration are durable here
// before the server acts on them. The rest follows within a second.
struct LogMark {
  raft::HardState hard_state{};
  raft::LogId configuration{};   // The newest configuration entry in the log, or a later position.
  std::uint64_t end = 0;         // The log_position() behind the last durable record that holds anything.
  std::uint64_t generation = 0;  // Of that segment.
  raft::LogId last{};            // The log's last entry there.
  bool is_final = false;         // The server stopped cleanly, so nothing follows.
  bool is_current = false;       // Every flush writes the mark, so nothing that follows was acknowledged.

  friend bool operator==(const LogMark&, const LogMark&) = default;
};

// The end of a log that a start could not read. With this a later start can judge it again.
struct UnreadEnd {
  std::uint64_t segment = 0;    // The log's newest one. 0: there is nothing to judge again.
  LogMark mark{};               // Of that time. Only `end`, `generation` and `last` are stored.
  raft::LogId other_ceiling{};  // The highest one of the other cuts in this repair.

  friend bool operator==(const UnreadEnd&, const UnreadEnd&) = default;
};

// A start has cut damage out of the log, which is not complete again yet.
struct StoredLoss {
  raft::LogId ceiling{};  // These two as in raft::Loss.
  raft::LogId configuration{};
  std::uint64_t first_segment = 0;    // Of the new log. Earlier ones belong in the folder `salvage`.
  std::optional<UnreadEnd> unread{};  // Empty if release 0.3.0 has recorded the loss.

  friend bool operator==(const StoredLoss&, const StoredLoss&) = default;
};

struct IdentitySlot {
  std::uint64_t number = 0;  // Counts the writes of this file; the higher one is valid.
  Identity identity;
  std::uint64_t newest_segment = 0;
  bool is_in_doubt = false;
  std::uint64_t birth = 0;  // Of the file in which it was written; 0: cannot be told.
  // Earlier releases neither read nor keep these two. A loss is stored only with a mark.
  std::optional<LogMark> mark{};
  std::optional<StoredLoss> loss{};
};

// Each slot fills a block of its own, so that a torn write of one cannot touch the other.
inline constexpr std::size_t slot_bytes = 4096;

[[nodiscard]] std::string encode_slot(const IdentitySlot& slot);
// Empty if no valid slot stands here, as after a torn write. Fails as unsupported for a newer version's, at `path`.
Result<std::optional<IdentitySlot>> decode_slot(ByteView bytes, const std::string& path);

// The later of two states of one server: the higher term, or else the one with a vote.
[[nodiscard]] raft::HardState later_of(const raft::HardState& a, const raft::HardState& b);

}  // namespace quorate::storage
