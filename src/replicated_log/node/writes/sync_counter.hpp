#pragma once

#include <map>

#include "replicated_log/raft/common/progress.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Tells a leader when a follower has been synchronized from the log alone, without a snapshot. ZooKeeper calls that a
// DIFF. A new object is used for each term.
class SyncCounter {
 public:
  // Call it for each follower in each loop iteration. Returns whether replication to the follower has just begun
  // without a snapshot.
  [[nodiscard]] bool observe(const raft::Progress& follower) {
    using enum raft::ProgressState;
    raft::ProgressState& known = states_.try_emplace(follower.id(), probe).first->second;
    const raft::ProgressState state = follower.state();
    const bool is_synchronized = known == probe && state == replicate;
    // The probes that follow a snapshot belong to the same synchronization.
    known = known == snapshot && state == probe ? snapshot : state;
    return is_synchronized;
  }

 private:
  std::map<NodeId, raft::ProgressState> states_;
};

}  // namespace quorate::node
