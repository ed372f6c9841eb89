#pragma once

// StallWatch decides when a leader that is stuck in the user's code hands over, and to whom. Followers report
// their applied index only between two calls, so a member that is stuck too is never chosen. Equally slow members do
// not end a long command at the same moment, so a successor must have been ahead for half of the stall timeout. A
// leader with many shorter calls hands over once it is a whole stall timeout behind.

#include <cstdint>
#include <map>
#include <optional>

#include "support/base/ids.hpp"

namespace quorate::rsm {

class StallWatch {
 public:
  StallWatch(std::int64_t stall_us, std::int64_t election_us) : stall_us_(stall_us), election_us_(election_us) {}

  // These mark the two ends of each call of the user's code. This member has then applied up to `own`. Calls that
  // overlap, as a load and local reads do, count as one.
  void begin_call(MonoTime now) { began_ = began_.value_or(now); }
  void end_call(Index own);
  // Returns how long the present call has taken, or 0 if there is none.
  [[nodiscard]] std::int64_t busy_us(MonoTime now) const { return began_ ? elapsed_us(*began_, now) : 0; }
  [[nodiscard]] bool is_stuck(MonoTime now) const { return busy_us(now) >= stall_us_; }

  // On a follower: returns whether to report the applied index now.
  bool take_report(MonoTime now);
  // On the leader, which has applied up to `own`: takes such a report.
  void note_report(NodeId member, Index applied, Index own, MonoTime now);
  // Returns the member to hand over to, or 0. It then waits, because each attempt pauses the writes.
  NodeId take_successor(MonoTime now);

 private:
  struct Lead {
    Index index{};     // The lead ends when this member has applied as much.
    MonoTime first{};  // The times of the reports in which a member was ahead.
    MonoTime last{};
  };

  const std::int64_t stall_us_;
  const std::int64_t election_us_;
  std::optional<MonoTime> began_;
  std::map<NodeId, Lead> leads_;  // At most one for each member.
  MonoTime next_report_{};
  MonoTime next_attempt_{};
};

}  // namespace quorate::rsm
