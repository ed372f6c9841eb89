#pragma once

// The peer messages other than Raft's own (design chapters 5, 6 and 10). They do not name their sender, because the
// link identifies it. See peer_frame.hpp for the framing.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "replicated_log/formats/entry/command_header.hpp"
#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/raft/common/messages.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/time_skip.hpp"

namespace quorate::formats {

// Client writes that a server forwards to the leader. Only the leader of `term` may accept them. The
// commands come from encode_command(), and have consecutive stream numbers starting at `first`.
struct StreamWrites {
  Term term{};
  StreamId stream;
  std::uint64_t first = 0;
  std::vector<Blob> commands;

  friend bool operator==(const StreamWrites&, const StreamWrites&) = default;
};

// The leader's reply to forwarded writes that are out of sequence. It gives the number that the leader expects next.
struct StreamExpected {
  Term term{};
  StreamId stream;
  std::uint64_t number = 0;

  friend bool operator==(const StreamExpected&, const StreamExpected&) = default;
};

// A message from the application on a follower to the application on the leader of `term`. It is not replicated, and
// may be lost.
struct ApplicationMessage {
  Term term{};
  Blob bytes;
  friend bool operator==(const ApplicationMessage&, const ApplicationMessage&) = default;
};

// The digest of the sender's state after applying the entry at `index`. The receiver compares it with its own digest
// for that index, if it has one.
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
    std::variant<raft::Message, StreamWrites, StreamExpected, ApplicationMessage, StateDigest, ClockReading, Standing>;

struct PeerEnvelope {
  NodeId to{};
  PeerMessage message;

  friend bool operator==(const PeerEnvelope&, const PeerEnvelope&) = default;
};

}  // namespace quorate::formats
