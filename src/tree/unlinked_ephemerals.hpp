#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "tree/common/change_sink.hpp"
#include "tree/doomed_ephemerals.hpp"

namespace quorate::tree {

// The ephemeral znodes of a large session that has ended (S-213). One short pass takes them all out of the tree, so no
// reader or later entry can find any of them. What nobody can observe follows in slices: their digest terms, their
// records in the history in the order of their paths, and their memory.
class UnlinkedEphemerals {
 public:
  // Has every effect of deleting the znodes that a client can see, and fires their watches.
  UnlinkedEphemerals(TreeState& state, DoomedEphemerals doomed, SessionId owner, Zxid zxid);

  // Works off about so many znodes. Returns true when none is left.
  bool reclaim(TreeState& state, std::size_t znodes, ChangeSink* changes);
  // What the tree's running digest still holds of them. It takes time in proportion to their number.
  [[nodiscard]] std::uint64_t remaining_terms(const TreeState& state) const;

 private:
  // Items that are sorted among themselves, of which those from `next` on are left.
  struct Run {
    std::size_t next = 0;
    std::size_t end = 0;
  };

  std::size_t unlink_siblings(TreeState& state, std::size_t first, Zxid zxid);
  [[nodiscard]] std::uint64_t terms_between(const TreeState& state, std::size_t first, std::size_t end) const;
  void release(TreeState& state, const DoomedEphemerals::Item& item, ChangeSink* changes) const;

  DoomedEphemerals doomed_;
  SessionId owner_;
  std::size_t sorted_ = 0;  // The items before it are in runs, and out of the digest.
  std::vector<Run> runs_;   // A heap, with the smallest path on top.
};

}  // namespace quorate::tree
