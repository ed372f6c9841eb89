#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/read_index.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

struct Transfer {
  NodeId target{};
  MonoTime deadline{};
  bool is_sent = false;  // TimeoutNow has been sent to the target.
};

// Hands leadership to another voter without waiting for an election timeout (dissertation 3.10).
//
// The leader stops taking proposals, and waits until the target has its whole log. Then it sends TimeoutNow, on which
// the target starts an election at once. No voter has a longer log, so the target normally wins. If this server still
// leads after one election timeout, it gives the transfer up and takes proposals again.
class LeadershipTransfer {
 public:
  LeadershipTransfer(State& state, Outbox& outbox, ReadIndex& reads) : state_(state), outbox_(outbox), reads_(reads) {}

  // Fails unless this server leads and `target` is another voter that answers.
  Result<void> start(NodeId target);
  // Sends TimeoutNow if the target has caught up.
  void advance();
  // Gives up a transfer that has taken too long. Returns whether it did.
  bool expire();
  // Call this when the leadership ends.
  void abandon() { transfer_.reset(); }
  [[nodiscard]] bool is_active() const { return transfer_.has_value(); }
  [[nodiscard]] const std::optional<Transfer>& current() const { return transfer_; }

  // Returns the best target that is not in `besides`, or 0 if there is none.
  [[nodiscard]] NodeId successor(std::span<const NodeId> besides) const;
  // Tells the voter with the longest log to start an election. A leader that has been removed does this last, so that
  // the others need not wait for a timeout.
  void name_successor();

 private:
  [[nodiscard]] NodeId best_voter(std::uint64_t lag_max, std::span<const NodeId> besides) const;

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<ReadIndex> reads_;
  std::optional<Transfer> transfer_;
};

}  // namespace quorate::raft
