#pragma once

// StreamIntake receives forwarded writes on the leader (R-318; design chapter 6). It tracks the last write number of
// each member in the log, accepts only the writes that follow it, and queues them until the core has capacity.
// A new object is used for each term.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/node/state/streams.hpp"
#include "replicated_log/node/writes/own_stream.hpp"
#include "replicated_log/raft/common/proposal_room.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/ring.hpp"

namespace quorate::node {

class StreamIntake {
 public:
  // learn_log() sets the number of each member's last write in the log, applied or not. The call can wait until the
  // first offer(), so a leader that gets no forwarded writes never scans its log.
  [[nodiscard]] bool knows_log() const { return in_log_.has_value(); }
  void learn_log(StreamTable streams) { in_log_ = std::move(streams); }

  // Queues the writes that are next in their sender's numbering, and skips duplicates. If there is a gap, returns the
  // first missing number. Writes that exceed the queue's limit are dropped, and their sender resends them.
  std::optional<std::uint64_t> offer(formats::StreamWrites&& writes);

  // Appends to `into` as many local and forwarded writes as fit into `room`. If not all fit, each server gets an equal
  // share, and no write overtakes one that is waiting for space.
  void gather(OwnStream& own, raft::ProposalRoom room, std::vector<Blob>& into);

  // The other servers whose writes the last gather() took.
  [[nodiscard]] std::span<const NodeId> gathered_from() const { return gathered_from_; }

  // The number of queued writes.
  [[nodiscard]] std::size_t waiting() const;

 private:
  // The writes from one server that wait to be proposed.
  struct Queue {
    NodeId server{};
    Ring<Blob> commands;
    std::size_t bytes = 0;
  };
  struct Share;

  Queue& queue_of(NodeId server);

  std::optional<StreamTable> in_log_;  // The number of each member's last write that is in the log or in a queue.
  std::vector<Queue> queues_;
  std::vector<NodeId> gathered_from_;
  std::size_t turn_ = 0;  // The source that gather() serves first: 0 is this server, and n is queues_[n - 1].
};

}  // namespace quorate::node
