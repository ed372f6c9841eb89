#pragma once

// Each member numbers its writes consecutively, and this sequence is called the member's "stream". StreamTable records
// the last executed number of each stream, so that every write is executed exactly once. The table is
// replicated.

#include <cstdint>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/raft/common/configuration.hpp"

namespace quorate::node {

enum class StreamVerdict : std::uint8_t {
  execute,      // The write has the next number. It is executed, and the stream advances.
  repeated,     // The write was executed before, and is skipped.
  gap,          // An earlier number is missing, so the write has no effect.
  older_start,  // The write comes from an earlier process of that server, and has no effect.
};

class StreamTable {
 public:
  StreamTable() = default;
  explicit StreamTable(std::vector<formats::StreamPosition> positions);

  // Classifies the write, and advances its stream if it is to be executed. Numbering restarts at 1 when a server
  // restarts, and when a membership change brings a new incarnation (design chapter 5).
  StreamVerdict judge(const formats::StreamId& stream, std::uint64_t number);
  // Returns the number that would be executed next, or 0 if the stream belongs to an earlier process of its server.
  [[nodiscard]] std::uint64_t next(const formats::StreamId& stream) const;
  // Drops the positions of non-members, whose writes have no effect from now on (see is_of_member).
  void keep_members(const raft::Configuration& configuration);

  // Equal tables have equal digests.
  [[nodiscard]] std::uint64_t digest() const;
  // Returns the number of each member's last executed write, ascending by server id.
  [[nodiscard]] const std::vector<formats::StreamPosition>& positions() const { return positions_; }

 private:
  // Implements judge() for a stream that is not in the table yet.
  StreamVerdict judge_new(const formats::StreamId& stream, std::uint64_t number);

  [[nodiscard]] const formats::StreamPosition* find(NodeId server) const;

  std::vector<formats::StreamPosition> positions_;
};

// Whether the stream belongs to a member, with the incarnation under which it was admitted. All other writes
// have no effect. A removed member's position can therefore be dropped without any write being executed twice.
[[nodiscard]] bool is_of_member(const raft::Configuration& configuration, const formats::StreamId& stream);

}  // namespace quorate::node
