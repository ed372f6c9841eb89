#pragma once

// What the replica tells a front: replies, events and fates of sessions, in order. A front drains its mailbox before it
// answers reads (design chapter 4). Plain data, so that it can be handed to another loop by a swap.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/scratch.hpp"

namespace quorate::replica {

// A front's connection: a slot and how often the slot was used, so that a late reply never reaches a successor.
struct ConnectionRef {
  std::uint32_t slot = 0;
  std::uint32_t life = 0;

  friend bool operator==(const ConnectionRef&, const ConnectionRef&) = default;
};

struct MailItem {
  enum class Kind : std::uint8_t {
    reply,             // The frames in `bytes` answer the connection's oldest unanswered write.
    reply_then_close,  // closeSession: reply, then FIN.
    close,             // No reply: the write was void (session moved, R-714).
    event,             // A watch event, for the next `watchers` of Mailbox::watchers.
    connected,         // A session was created or resumed: `session`, `generation`, `timeout_ms`; bytes is the reply.
    refused,           // The resume was refused; bytes is the reply; then close.
    session_gone,      // `session` was closed or expired: connections that hold it close.
    session_moved,     // `session` has a new `generation`: connections with an older one close.
    state_replaced,    // By a peer's snapshot: changes were skipped, so every client's connection closes.
  };
  Kind kind{};
  ConnectionRef connection{};
  SessionId session{};
  std::uint32_t generation = 0;
  std::int32_t timeout_ms = 0;
  Zxid zxid{};             // Of the reply's or event's header.
  std::size_t offset = 0;  // Into Mailbox::bytes; several events may share what they say.
  std::size_t length = 0;
  std::size_t watchers = 0;
};

struct Mailbox {
  std::vector<MailItem> items;
  std::vector<std::uint32_t> watchers;  // Connections by their slots: one act may bring millions of events.
  std::string bytes;
  std::uint32_t feature_level = 0;  // In force as of the applied entry. clear() keeps it.
  bool serves_reads_only = false;   // Likewise. See ServiceState::owns_tree().
  bool is_tree_complete = true;     // Likewise. See Completeness.
  bool has_light_writer = false;    // See WriterCensus. clear() keeps it too.
  // See WindowBudget. Both are multiples of the write window's floor, and clear() keeps them.
  double window_share = 1;  // What the front may have in flight.
  double window_load = 0;   // What it has; the front sets this one.
  // The largest reply to a read that goes with a write. The front sets it to the limit of a multiRead.
  std::size_t reply_bytes_max = bytes_max;
  // For each slot, the last life whose watches the front has dropped, or has begun to. clear() keeps it too.
  std::vector<std::uint32_t> gone;

  void note_gone(ConnectionRef connection) {
    gone.resize(std::max<std::size_t>(gone.size(), connection.slot + std::size_t{1}));
    gone[connection.slot] = connection.life;
  }
  // A watch that is set for such a connection would go to the next one in its slot.
  [[nodiscard]] bool is_gone(ConnectionRef connection) const {
    return connection.slot < gone.size() && connection.life <= gone[connection.slot];
  }
  void clear() {
    clear_scratch(items);
    clear_scratch(watchers);
    clear_scratch(bytes);
  }
  [[nodiscard]] bool empty() const { return items.empty(); }
  // How much work it is to deliver.
  [[nodiscard]] std::size_t size() const { return items.size() + watchers.size(); }
  // Nothing more is applied until some of it has been delivered: one entry may have a hundred thousand watchers, or
  // reads behind it.
  [[nodiscard]] bool is_full() const { return size() > items_max || bytes.size() > bytes_max; }

  static constexpr std::size_t items_max = 1U << 15;
  static constexpr std::size_t bytes_max = 8U << 20;
};

}  // namespace quorate::replica
