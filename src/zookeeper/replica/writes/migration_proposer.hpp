#pragma once

// MigrationProposer puts the steps of a live migration into the log, on a ready leader.

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"
#include "zookeeper/wire/migration/step.hpp"

namespace quorate::replica {

class MigrationProposer {
 public:
  MigrationProposer(node::Node& node, WriteQueue& queue) : node_(node), queue_(queue) {}

  // Returns whether steps can be proposed, which they cannot while a member keeps the feature level too low.
  [[nodiscard]] bool prepare();
  // The step has no effect unless it is committed in the current term.
  void propose(wire::MigrationStep step);
  // Whether more of ZooKeeper's data may be proposed now. Few steps are in flight at a time, so that a switchover does
  // not wait behind them.
  [[nodiscard]] bool has_room() const;
  // Whether everything that this server has submitted or proposed has been applied here.
  [[nodiscard]] bool has_applied_own() const { return node_.writes().unapplied() == 0; }

 private:
  node::Node& node_;
  WriteQueue& queue_;
};

}  // namespace quorate::replica
