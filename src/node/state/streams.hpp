#pragma once

// Exactly once: how far each member's stream of writes was executed. Part of the replicated state.

#include <cstdint>
#include <vector>

#include "formats/disk/snapshot_format.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::node {

enum class StreamVerdict : std::uint8_t {
  execute,      // The next number: executed, and counted as such.
  repeated,     // Executed before: skipped.
  gap,          // A number before it is missing: void.
  older_start,  // From an earlier start of that server: void.
};

class StreamTable {
 public:
  StreamTable() = default;
  explicit StreamTable(std::vector<formats::StreamPosition> positions);

  // Judges the write and, if it is to be executed, moves its stream on. A later start of a server begins at 1 again; so
  // does another incarnation, which only a membership change can bring (design chapter 5).
  StreamVerdict judge(const formats::StreamId& stream, std::uint64_t number);
  // The number that would be executed; 0: none, the stream is an earlier start's.
  [[nodiscard]] std::uint64_t next(const formats::StreamId& stream) const;
  // Drops the positions of who is no member: their writes are void from there on (see is_of_member).
  void keep_members(const raft::Configuration& configuration);

  // Equal tables have equal digests.
  [[nodiscard]] std::uint64_t digest() const;
  // One for each member, ascending by server.
  [[nodiscard]] const std::vector<formats::StreamPosition>& positions() const { return positions_; }

 private:
  // For a stream that has no position.
  StreamVerdict judge_new(const formats::StreamId& stream, std::uint64_t number);

  [[nodiscard]] const formats::StreamPosition* find(NodeId server) const;

  std::vector<formats::StreamPosition> positions_;
};

// Whether the stream is that of a member, with the incarnation under which it was admitted. Writes of anybody
// else have no effect: so a removed member's position can go, and no write of it is executed again.
[[nodiscard]] bool is_of_member(const raft::Configuration& configuration, const formats::StreamId& stream);

}  // namespace quorate::node
