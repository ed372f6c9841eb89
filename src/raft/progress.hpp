#pragma once

// What a leader knows of one follower (dissertation 3.5, 10.2.1; ): probe until the logs are known to
// agree, then a pipeline within a window, or a snapshot when the log does not reach back far enough.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "raft/messages.hpp"
#include "raft/types.hpp"

namespace quorate::raft {

enum class ProgressState : std::uint8_t { probe, replicate, snapshot };

// A snapshot on its way to one follower.
struct SnapshotTransfer {
  std::optional<SnapshotId> id;  // None until the host has named the snapshot.
  std::uint64_t offset = 0;      // The follower has everything before.
  std::uint64_t total = 0;
  bool has_begun = false;
  std::optional<std::uint64_t> reading;  // The host is asked for the part at this offset.
  std::vector<std::uint64_t> in_flight;  // Where each part ends that was sent and is not acknowledged.
  std::size_t window = 1;                // So many parts may be in flight. It grows with each acknowledgement.
  bool has_lost = false;         // From then on it stays 1: an earlier release drops a part while it writes another.
  MonoTime sent{};               // Since when the answer to the part at `offset` is awaited.
  std::int64_t patience_us = 0;  // For an answer to a part, by how long the last ones took.
  MonoTime deadline{};
  unsigned silent_rounds = 0;  // Deadlines passed without a word about it.

  [[nodiscard]] std::uint64_t next_offset() const { return in_flight.empty() ? offset : in_flight.back(); }
  // Whatever is in flight has to be sent again.
  void rewind() {
    has_lost = has_lost || in_flight.size() > 1;
    window = 1;
    in_flight.clear();
  }
};

class Progress {
 public:
  // nextIndex starts behind the leader's last entry, matchIndex at 0 (RAFT-10).
  Progress(NodeId id, Index next_index, MonoTime now);

  [[nodiscard]] NodeId id() const { return id_; }
  [[nodiscard]] ProgressState state() const { return state_; }
  [[nodiscard]] Index match() const { return match_; }
  [[nodiscard]] Index next_index() const { return next_; }
  [[nodiscard]] std::size_t inflight_bytes() const { return inflight_bytes_; }
  [[nodiscard]] std::size_t inflight_messages() const { return inflight_.size() - inflight_head_; }

  // Whether entries may go now.
  [[nodiscard]] bool is_open(const Limits& limits) const;
  // An append with entries up to `last` left (bytes > 0), or an empty one. Returns the number to send it under.
  std::uint64_t sent(Index last, std::size_t bytes);
  // The follower holds everything up to `match` durably. Returns whether that is news.
  bool accepted(Index match);
  // The append numbered `sequence` was refused; the logs may agree at `agreed`, or below. Returns whether it counted.
  bool refused(std::uint64_t sequence, Index agreed);
  // The log on disk shows that they may agree at `agreed`, not above.
  void rewind(Index agreed);
  // A heartbeat came back: a probe is sent again where it was, and where entries are missing, what is under way may be
  // lost. Returns whether an append has to go, empty or not.
  bool nudge(Index last);
  void become_probe();
  // Its process has ended: of what it has acknowledged nothing counts until the next one says so again.
  void ask_anew();
  // Nothing goes before its next heartbeat's answer.
  void pause() { probe_is_out_ = true; }
  void become_snapshot();

  // Kept by the duties that need them; no invariant ties them to the above.
  MonoTime heard{};                    // The newest word from it, for CheckQuorum.
  MonoTime nudged{};                   // When a heartbeat's answer last moved something.
  std::uint64_t confirmed_round = 0;   // The newest heartbeat round that it answered.
  Index told_commit{};                 // The newest commit index that it was told.
  Index awaited{};                     // Its clients wait for the entries up to here.
  MonoTime undelivered{};              // When it was known last that what was sent does not arrive (F-108).
  bool is_reading_log = false;         // Entries for it are on their way from the disk.
  std::optional<MonoTime> confronted;  // It has more committed than this log, and was shown the log's end then.
  // They may agree only where the own log's term is no higher; set while that part of it is not in memory.
  std::optional<Term> agrees_up_to;
  std::optional<SnapshotTransfer> snapshot;  // While state() is snapshot.
  std::optional<MonoTime> departs;           // Removed: served until then, so that it learns of it.
  unsigned priority = priority_default;      // As it has announced.

 private:
  struct InFlight {
    Index last;
    std::size_t bytes;
  };

  void clear_window();

  NodeId id_;
  ProgressState state_ = ProgressState::probe;
  Index match_{};
  Index next_;
  bool probe_is_out_ = false;
  bool heard_since_nudge_ = true;
  bool is_taking_ = true;  // What is sent is acknowledged. Until it is, one message is enough: a full disk takes none.
  std::uint64_t sequence_ = 0;
  std::uint64_t first_valid_sequence_ = 1;  // Refusals of earlier appends are stale.
  std::vector<InFlight> inflight_;          // In order; those before inflight_head_ are done.
  std::size_t inflight_head_ = 0;
  std::size_t inflight_bytes_ = 0;
};

}  // namespace quorate::raft
