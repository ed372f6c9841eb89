#pragma once

// Survivor is the state that results from applying one server's whole log. A rescue, a restore and an accepted data
// loss start a new cluster from it, and an export writes it in ZooKeeper's format. See node/rescue.hpp.

#include <cstddef>
#include <vector>

#include "base/result.hpp"
#include "node/rescue.hpp"
#include "replica/replica.hpp"
#include "tree/watches/watch_table.hpp"

namespace quorate::replica {

class Survivor {
 public:
  // Applies the whole log.
  Survivor(Restored restored, Prng prng);

  // Fails with ErrorCode::refused if the state is the unfinished copy of a live migration.
  [[nodiscard]] Result<void> check_complete() const;
  // Fails with ErrorCode::refused if the log ends during a live migration, because ZooKeeper may still serve the same
  // znodes.
  [[nodiscard]] Result<void> check_owned() const;
  // Closes every session and deletes its ephemeral znodes, because lost log entries may have given a session's locks to
  // other clients. Returns the number of sessions closed.
  Result<std::size_t> end_sessions();
  // Returns the snapshot header to use when this state is written as the first snapshot of the new `cluster`.
  [[nodiscard]] formats::SnapshotHeader first_header(const node::NewCluster& cluster) const;
  // Returns the state as snapshot items. They point into the tree, and are valid until it changes.
  [[nodiscard]] std::vector<tree::SnapshotItem> items();

  [[nodiscard]] node::Node& node() { return replica_.node(); }
  [[nodiscard]] const tree::Tree& tree() const { return replica_.tree(); }

 private:
  bool apply_some();
  void settle();

  tree::WatchTable watches_;
  Mailbox mail_;
  Replica replica_;
  bool was_migrating_ = false;
  bool is_partial_copy_ = false;
};

// Closes all sessions and writes the first snapshot of a new cluster, after an operator has accepted a data loss
// . Fails if check_owned() or `write` fails.
Result<void> rescue_after_loss(Restored restored, Prng prng, const node::NewCluster& cluster,
                               const node::WriteFirstSnapshot& write);

}  // namespace quorate::replica
