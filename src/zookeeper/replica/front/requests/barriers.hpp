#pragma once

// Tracks which connections wait for which read barrier (Raft's ReadIndex, R-701). All connections that join in one loop
// iteration share a barrier. When a barrier passes, the connections of earlier barriers are released too,
// because the later read index is recent enough for them.

#include <cstdint>
#include <optional>
#include <vector>

#include "zookeeper/replica/common/mailbox.hpp"

namespace quorate::replica {

struct ReadBarrier {
  std::uint64_t id = 0;
  bool by_lease = false;  // All waiting connections accept a lease read.
};

class Barriers {
 public:
  // Adds the connection to the next barrier. `by_lease` says that it accepts a lease read.
  void join(ConnectionRef connection, bool by_lease = false) {
    joining_.push_back(connection);
    need_round_ = need_round_ || !by_lease;
  }
  // Begins a barrier for the connections that have joined since the last call, or returns nothing if there are none.
  // Ids count up from 1.
  std::optional<ReadBarrier> begin();
  // Moves the connections that wait for barrier `id`, or for an earlier barrier, to `into`. If barrier `id` relied on a
  // lease, earlier barriers that need a quorum round trip keep waiting.
  void pass(std::uint64_t id, std::vector<ConnectionRef>& into);
  // Barrier `id` was refused. Moves the connections that waited for exactly that barrier to `into`.
  void refuse(std::uint64_t id, std::vector<ConnectionRef>& into);

  template <class Visit>
  void for_each(Visit visit) const {
    for (const Barrier& barrier : begun_) {
      for (const ConnectionRef connection : barrier.waiting) {
        visit(connection);
      }
    }
    for (const ConnectionRef connection : joining_) {
      visit(connection);
    }
  }

 private:
  struct Barrier {
    std::uint64_t id = 0;
    bool by_lease = false;
    std::vector<ConnectionRef> waiting;
  };

  std::vector<ConnectionRef> joining_;
  bool need_round_ = false;           // Some connection in `joining_` does not accept a lease read.
  std::vector<Barrier> begun_;        // The pending barriers, ascending by id. Each loop iteration adds at most one.
  std::vector<ConnectionRef> spare_;  // The vector of a finished barrier, kept for reuse.
  std::uint64_t newest_ = 0;
};

}  // namespace quorate::replica
