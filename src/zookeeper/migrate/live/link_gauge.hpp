#pragma once

// LinkGauge measures how far a link is behind ZooKeeper's leader (M-110). The link alone cannot show this, because the
// leader's pings wait in the same queue as its transactions. The gauge therefore uses the log positions that sealers
// report, and decides when to ask the leader for its last zxid over a second connection.
//
// The two machines' clocks need not agree: a transaction's delay is measured relative to the fastest one seen.

#include <cstdint>
#include <deque>
#include <optional>

#include "support/base/ids.hpp"
#include "zookeeper/migrate/live/link.hpp"

namespace quorate::migrate {

class LinkGauge {
 public:
  // A new link has been opened.
  void restart(MonoTime now);
  void note_progress(const LinkProgress& progress, MonoTime now);
  // Records that ZooKeeper is known to have reached `zxid` at the time `now`.
  void note_position(std::int64_t zxid, MonoTime now);
  // Records the last zxid that the leader returned when it was asked (see take_question()).
  void note_answer(std::int64_t zxid, MonoTime now);
  // Records the number and total size of the transactions that ZooKeeper has logged and Quorate still lacks. They give
  // an estimate of the mean transaction size.
  void note_sizes(std::uint64_t transactions, std::uint64_t bytes);
  // Returns true if the leader should be asked for its last zxid now. Each query adds lines to ZooKeeper's log, so none
  // is made while the link keeps up.
  [[nodiscard]] bool take_question(MonoTime now, bool is_silent = false);

  // Returns the highest zxid that ZooKeeper is known to have, or 0 if the link has already delivered it.
  [[nodiscard]] std::int64_t position() const { return positions_.empty() ? 0 : positions_.back().zxid; }
  [[nodiscard]] std::int64_t delay_ms(MonoTime now) const;
  // Estimates how many bytes ZooKeeper's leader has queued in its heap for this link.
  [[nodiscard]] std::uint64_t queued_bytes() const;
  // Returns whether the link must be closed to protect the heap of ZooKeeper's leader.
  [[nodiscard]] bool is_harmful(MonoTime now) const;

 private:
  struct Position {
    std::int64_t zxid = 0;
    MonoTime known{};
  };
  struct Sizes {
    std::uint64_t transactions = 0;
    std::uint64_t bytes = 0;

    [[nodiscard]] std::uint64_t mean() const { return transactions == 0 ? 0 : bytes / transactions; }
  };

  MonoTime opened_{};
  MonoTime asked_{};
  std::optional<LinkProgress> progress_;
  std::deque<Position> positions_;  // Zxids that ZooKeeper has reached but the link has not delivered, ascending.
  // The lowest delay of any transaction: its arrival time minus its timestamp. It includes the offset between the
  // clocks.
  std::optional<std::int64_t> fastest_ms_;
  std::int64_t late_ms_ = 0;  // How much the last transaction's delay exceeded `fastest_ms_`.
  Sizes received_;            // Recently received transactions, including those of earlier links.
  Sizes logged_;
};

// Returns the number of transactions in (from, to] that belong to the epoch of `to`.
[[nodiscard]] std::int64_t transactions_between(std::int64_t from, std::int64_t to);

}  // namespace quorate::migrate
