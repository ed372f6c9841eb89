#pragma once

// What servers say to each other beside the consensus core's own messages (design chapters 5, 6 and 10). The sender is
// known from the link that delivered a message; the link's frames are peer_frame.hpp's.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/time_skip.hpp"
#include "formats/entry/command_header.hpp"
#include "raft/common/messages.hpp"

namespace quorate::formats {

// Writes of the sender's clients, for the leader of `term` and nobody else: commands as encode_command()
// made them, contiguous in the stream from `first` on.
struct StreamWrites {
  Term term{};
  StreamId stream;
  std::uint64_t first = 0;
  std::vector<Blob> commands;

  friend bool operator==(const StreamWrites&, const StreamWrites&) = default;
};

// The leader's answer to writes that do not follow what its log has of the stream: the number that it takes next.
struct StreamExpected {
  Term term{};
  StreamId stream;
  std::uint64_t number = 0;

  friend bool operator==(const StreamExpected&, const StreamExpected&) = default;
};

// What a follower's application tells that of the leader of `term`. It is not replicated, and may be lost.
struct ApplicationMessage {
  Term term{};
  Blob bytes;
  friend bool operator==(const ApplicationMessage&, const ApplicationMessage&) = default;
};

// The digest of the sender's state behind the entry at `index`, for whoever has one of the same index.
struct StateDigest {
  Index index{};
  std::uint64_t digest = 0;

  friend bool operator==(const StateDigest&, const StateDigest&) = default;
};

// What the sender's clocks showed when it sent this.
struct ClockReading {
  static constexpr std::size_t skips_max = 16;

  WallTime wall{};
  std::optional<WallTime> log_time{};  // Missing until the sender knows it.
  std::vector<TimeSkip> skips{};       // Oldest first.

  friend bool operator==(const ClockReading&, const ClockReading&) = default;
};

using PeerMessage =
    std::variant<raft::Message, StreamWrites, StreamExpected, ApplicationMessage, StateDigest, ClockReading>;

struct PeerEnvelope {
  NodeId to{};
  PeerMessage message;

  friend bool operator==(const PeerEnvelope&, const PeerEnvelope&) = default;
};

}  // namespace quorate::formats
