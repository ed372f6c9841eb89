#pragma once

// Survivor is the state that one server's data holds once its whole log is applied. A rescue, a restore and an accepted
// loss start a new cluster from it, and an export writes it for ZooKeeper. See node/rescue.hpp.

#include <cstddef>
#include <vector>

#include "base/result.hpp"
#include "node/rescue.hpp"
#include "replica/replica.hpp"
#include "tree/watches/watch_table.hpp"

namespace quorate::replica {

class Survivor {
 public:
  // Applies all that the log holds.
  Survivor(Restored restored, Prng prng);

  // Errors: refused if the state is a migration's unfinished copy.
  [[nodiscard]] Result<void> check_complete() const;
  // Errors: refused if the log ends during a live migration, so that ZooKeeper may still serve the same znodes.
  [[nodiscard]] Result<void> check_owned() const;
  // Ends every session with its ephemeral znodes, because the lost entries may have granted locks. Returns their
  // number.
  Result<std::size_t> end_sessions();
  // For a snapshot of node().
  [[nodiscard]] formats::SnapshotHeader first_header(const node::NewCluster& cluster) const;
  // The state as the items of a snapshot. They view the tree, so they are valid until it changes.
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

// The replica's part in going on after an accepted loss. Errors: those of check_owned() and of `write`.
Result<void> rescue_after_loss(Restored restored, Prng prng, const node::NewCluster& cluster,
                               const node::WriteFirstSnapshot& write);

}  // namespace quorate::replica
