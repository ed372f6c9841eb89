#pragma once

#include <cstdint>
#include <memory>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

// Refuses the same snapshots as Tree::finish_loading() (I-303), without building the tree. It keeps about 9 bytes for
// each znode, and reads all items twice instead: first for the keys, and then to check each znode against its parent.
class SnapshotChecker {
 public:
  SnapshotChecker();
  ~SnapshotChecker();
  SnapshotChecker(SnapshotChecker&&) noexcept;
  SnapshotChecker& operator=(SnapshotChecker&&) noexcept;

  // Pass every item to take() and then call end_pass(). Repeat while that returns true. The only error is corrupt.
  Result<void> take(const SnapshotItem& item);
  // Returns whether another pass is needed.
  Result<bool> end_pass();

  // These are known after the first pass.
  [[nodiscard]] std::uint64_t znode_count() const;
  [[nodiscard]] WallTime last_cluster_time() const;

 private:
  class Passes;
  std::unique_ptr<Passes> passes_;
};

}  // namespace quorate::tree
