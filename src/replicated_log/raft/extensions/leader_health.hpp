#pragma once

#include <algorithm>
#include <cstdint>

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/leadership_transfer.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Decides when a leader should give up, although it has seen no newer term.
//
// In basic Raft, a leader stays in office while its heartbeats arrive, even if it cannot serve. That is safe, but it
// blocks the cluster. So a leader also steps down in these cases:
// - No quorum has answered it for an election timeout. This is CheckQuorum (dissertation 6.2).
// - Its heartbeats arrive but its entries do not, as on a network path that drops large packets (F-108).
// - Its disk has stopped completing writes. It tries to transfer its leadership first.
class LeaderHealth {
 public:
  enum class Verdict : std::uint8_t {
    keep_leading,
    step_down,
    step_aside,  // Step down, and let the other servers campaign first.
  };

  LeaderHealth(State& state, DiskQueue& disk, LeadershipTransfer& transfer)
      : state_(state), disk_(disk), transfer_(transfer) {}

  // Starts a new leadership. `flush_us` is how long the write of the candidate's own vote took.
  void begin(std::int64_t flush_us);
  // A write has been confirmed after `took_us`.
  void note_flush(std::int64_t took_us) { flush_us_ = std::min(flush_us_, took_us); }
  // Returns the duration of the quickest write of this leadership.
  [[nodiscard]] std::int64_t flush_us() const { return flush_us_; }
  // Call this on every tick of a leader.
  [[nodiscard]] Verdict check();

  // Says whether the file system is copy-on-write, and so full that not even a vote can be written.
  void set_overwrites_fail(bool do_fail) { overwrites_fail_ = do_fail; }
  // Returns true if this leader's disk is too full even for a vote, and the followers have committed nothing beyond its
  // durable index. Their disks are then probably full too, so no successor could be elected. A leader that stays can at
  // least serve reads.
  [[nodiscard]] bool is_best_left_leading() const {
    return overwrites_fail_ && state_->commit <= state_->log.durable();
  }

 private:
  void note_commits();
  [[nodiscard]] bool are_entries_blocked() const;
  [[nodiscard]] std::int64_t stall_limit_us() const;
  [[nodiscard]] Verdict check_disk();

  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  PartRef<LeadershipTransfer> transfer_;
  bool overwrites_fail_ = false;
  std::int64_t flush_us_ = 0;
  MonoTime progressed_{};  // The last tick at which the commit index had advanced or the leader was idle.
  Index committed_{};      // The commit index at that tick.
};

}  // namespace quorate::raft
