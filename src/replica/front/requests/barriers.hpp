#pragma once

// Who waits for which read barrier. Everybody who joins in one turn shares one. A barrier that was
// begun later lets those of the earlier ones pass too: it covers whatever was committed when they joined.

#include <cstdint>
#include <optional>
#include <vector>

#include "replica/common/mailbox.hpp"

namespace quorate::replica {

struct ReadBarrier {
  std::uint64_t id = 0;
  bool by_lease = false;  // All who wait for it chose that level.
};

class Barriers {
 public:
  // `by_lease`: a lease will do.
  void join(ConnectionRef connection, bool by_lease = false) {
    joining_.push_back(connection);
    need_round_ = need_round_ || !by_lease;
  }
  // Begins a barrier for those who joined since the last call; none: nobody did. Numbers rise from 1.
  std::optional<ReadBarrier> begin();
  // Appends those whom barrier `id` lets pass: who waits for it or an earlier one, but none who wants a round if it
  // rested on a lease. They wait no more.
  void pass(std::uint64_t id, std::vector<ConnectionRef>& into);
  // Appends those who waited for this very one, which came to nothing.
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
  bool need_round_ = false;           // One of those who are joining.
  std::vector<Barrier> begun_;        // Ascending; one a turn, for as long as a round takes.
  std::vector<ConnectionRef> spare_;  // The buffer of one that has ended.
  std::uint64_t newest_ = 0;
};

}  // namespace quorate::replica
