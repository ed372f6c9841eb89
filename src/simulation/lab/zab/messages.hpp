#pragma once

// The messages and the durable state of Zab. Names are those of Junqueira, Reed and Serafini, "Zab: High-performance
// broadcast for primary-backup systems" (2011), and of ZooKeeper where the paper has none.

#include <array>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::zab {

using Epoch = std::uint32_t;

// A transaction's id. As one number, the epoch is its high 32 bits and the counter its low 32 bits.
struct Zxid {
  Epoch epoch = 0;
  std::uint32_t counter = 0;

  friend auto operator<=>(const Zxid&, const Zxid&) = default;
  [[nodiscard]] std::string text() const { return fmt::format("{}:{}", epoch, counter); }
  [[nodiscard]] std::uint64_t number() const { return std::uint64_t{epoch} << 32U | counter; }
};

struct Transaction {
  Zxid zxid;
  std::string value;
  std::uint64_t request = 0;  // The request's id, with which the client's server answers it.

  friend bool operator==(const Transaction&, const Transaction&) = default;
};
using History = std::vector<Transaction>;

inline Zxid last_zxid(const History& history) {
  return history.empty() ? Zxid{} : history.back().zxid;
}

// A server's durable state (L-301).
struct Disk {
  Epoch accepted_epoch = 0;  // The epoch of the last NEWEPOCH that this server acknowledged (f.p in the paper).
  Epoch current_epoch = 0;   // The epoch of the last NEWLEADER that it acknowledged (f.a in the paper).
  History history;
};

enum class State { looking, following, leading, observing };
[[nodiscard]] std::string_view state_name(State state);

// A candidate for leader. The fields are in the order in which votes are compared (L-302).
struct Vote {
  Epoch epoch = 0;  // Its currentEpoch.
  Zxid zxid;
  Id leader = 0;

  friend auto operator<=>(const Vote&, const Vote&) = default;
};

// ---- Phase 0. This is the only message that travels outside a channel.
struct Notification {
  std::uint64_t round = 0;  // The sender's logical clock.
  State state = State::looking;
  Vote vote;
};

// ---- Phase 1, discovery.
struct FollowerInfo {  // CEPOCH in the paper. It opens a channel.
  Epoch accepted_epoch = 0;
};
struct NewEpoch {
  Epoch epoch = 0;
};
struct AckEpoch {  // ACK-E in the paper.
  Epoch current_epoch = 0;
  Zxid last;
  bool is_first = true;  // The sender had not accepted this epoch before, from this leader or another.
};

// ---- Phase 2, synchronisation.
struct Trunc {
  Zxid last;  // The last transaction to keep.
};
struct Diff {
  History transactions;
};
struct Snap {
  History state;  // The state machine is the list of its transactions.
};
struct NewLeader {
  Epoch epoch = 0;
};
struct AckNewLeader {  // ACK-LD in the paper.
  Zxid last;
};
struct UpToDate {  // COMMIT-LD in the paper.
  Zxid committed;
};

// ---- Phase 3, broadcast.
struct Forward {
  lab::Request request;
};
struct Proposal {
  Transaction transaction;
};
struct Ack {
  Zxid zxid;
};
struct Commit {
  Zxid zxid;
};
struct Inform {  // A proposal and its commit in one, for observers.
  Transaction transaction;
};
struct Ping {};
struct Close {};  // Stands for the end of a TCP connection.

using Message = std::variant<Notification, FollowerInfo, NewEpoch, AckEpoch, Trunc, Diff, Snap, NewLeader, AckNewLeader,
                             UpToDate, Forward, Proposal, Ack, Commit, Inform, Ping, Close>;

// One end of the FIFO channel between a leader and a follower (L-306). Messages are numbered, so that a lost one closes
// the channel instead of leaving a gap.
struct Channel {
  std::uint64_t id = 0;  // The follower chooses it at random.
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
};

struct Packet final : Payload {
  static constexpr std::array<std::string_view, std::variant_size_v<Message>> types{
      "vote",     "followerinfo", "newepoch", "ackepoch", "trunc",  "diff",   "snap", "newleader", "acknewleader",
      "uptodate", "request",      "proposal", "ack",      "commit", "inform", "ping", "close"};

  Packet(std::uint64_t channel_id, std::uint64_t number, Message content)
      : channel(channel_id), sequence(number), message(std::move(content)) {}

  [[nodiscard]] std::string_view type() const override;
  [[nodiscard]] std::size_t bytes() const override;
  void describe(Fields& fields) const override;

  std::uint64_t channel;
  std::uint64_t sequence;
  Message message;
};

}  // namespace quorate::lab::zab
