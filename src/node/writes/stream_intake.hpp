#pragma once

// A leader's half of the streams (R-318; design chapter 6): it knows how far each member's stream is in its log, takes
// what follows and nothing else, and keeps it until the core has room. Lasts for one term.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "formats/peer/peer_message.hpp"
#include "node/state/streams.hpp"
#include "node/writes/own_stream.hpp"
#include "raft/common/proposal_room.hpp"

namespace quorate::node {

class StreamIntake {
 public:
  // How far the streams are when the whole log is applied. Needed before the first offer(): a leader that nobody
  // forwards to never looks.
  [[nodiscard]] bool knows_log() const { return in_log_.has_value(); }
  void learn_log(StreamTable streams) { in_log_ = std::move(streams); }

  // Takes the writes that follow their stream in the log, and skips those that are there. The number that has to come
  // first, if they leave a gap. Beyond the bound on what waits they are as good as lost: their sender tries again.
  std::optional<std::uint64_t> offer(formats::StreamWrites&& writes);

  // Appends the next proposal to `into`: of this server's own writes and of what was offered, as much as there is room
  // for. When that is scarce each server gets its share, and nobody overtakes a write that waits for more.
  void gather(OwnStream& own, raft::ProposalRoom room, std::vector<Blob>& into);

  // The other servers whose writes the last gather() took.
  [[nodiscard]] std::span<const NodeId> gathered_from() const { return gathered_from_; }

  [[nodiscard]] bool has_waiting() const;

 private:
  // Of one server's stream.
  struct Queue {
    NodeId server{};
    Ring<Blob> commands;
    std::size_t bytes = 0;
  };
  struct Share;

  Queue& queue_of(NodeId server);

  std::optional<StreamTable> in_log_;  // What waits here included.
  std::vector<Queue> queues_;
  std::vector<NodeId> gathered_from_;
  std::size_t turn_ = 0;  // Who comes first: 0 is this server, then the queues.
};

}  // namespace quorate::node
