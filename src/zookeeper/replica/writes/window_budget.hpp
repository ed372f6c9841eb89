#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/writes/window_sizer.hpp"

namespace quorate::replica {

// Divides a server's write window (its limit on writes in flight) among its fronts (S-210). A front may always use an
// equal share, plus whatever the others leave unused. The fronts report their writes in flight through their mailboxes.
class WindowBudget {
 public:
  void attach(Mailbox& mailbox) { fronts_.push_back(&mailbox); }
  // Call when the client write with this `number` has been queued. The commit latency is measured for one write at a
  // time.
  void on_queued(std::uint64_t number, MonoTime now) {
    if (!timed_) {
      timed_ = Timed{.number = number, .since = now};
    }
  }
  // Updates Mailbox::window_share for each front. `first_unapplied` is the number of this server's oldest unapplied
  // write. The caller must hold the tree's write lock.
  void publish(std::uint64_t first_unapplied, MonoTime now);

 private:
  struct Timed {
    std::uint64_t number = 0;
    MonoTime since{};
  };

  std::vector<Mailbox*> fronts_;
  std::optional<Timed> timed_;
  double peak_load_ = 0;  // The highest sum of the fronts' window_load since the last latency measurement.
  WindowSizer sizer_;
};

}  // namespace quorate::replica
