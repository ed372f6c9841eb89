#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/tree/common/change_sink.hpp"
#include "zookeeper/tree/doomed_ephemerals.hpp"

namespace quorate::tree {

// The ephemeral znodes of a large session that has ended (S-213). The constructor unlinks them all in one short pass,
// so no reader or later entry can find them. reclaim() then does the invisible work in small steps: it subtracts their
// digest terms, reports them to the history in path order, and frees their memory.
class UnlinkedEphemerals {
 public:
  // Applies every client-visible effect of deleting the znodes, and fires their watches.
  UnlinkedEphemerals(TreeState& state, DoomedEphemerals doomed, SessionId owner, Zxid zxid);

  // Processes about `znodes` znodes. Returns true when none is left.
  bool reclaim(TreeState& state, std::size_t znodes, ChangeSink* changes);
  // Returns the sum of these znodes' terms that are still in the tree's digest. It takes linear time.
  [[nodiscard]] std::uint64_t remaining_terms(const TreeState& state) const;

 private:
  // A sorted range of items. Those in [next, end) have not been released yet.
  struct Run {
    std::size_t next = 0;
    std::size_t end = 0;
  };

  std::size_t unlink_siblings(TreeState& state, std::size_t first, Zxid zxid);
  [[nodiscard]] std::uint64_t terms_between(const TreeState& state, std::size_t first, std::size_t end) const;
  void release(TreeState& state, const DoomedEphemerals::Item& item, ChangeSink* changes) const;

  DoomedEphemerals doomed_;
  SessionId owner_;
  std::size_t sorted_ = 0;  // Items below this index are sorted into runs and subtracted from the digest.
  std::vector<Run> runs_;   // A heap, with the smallest path on top.
};

}  // namespace quorate::tree
