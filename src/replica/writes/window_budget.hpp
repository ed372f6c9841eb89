#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/writes/window_sizer.hpp"

namespace quorate::replica {

// Divides a server's write window among its fronts (S-210). A front may always use an equal share, plus whatever the
// others leave unused. The fronts report their writes in flight through their mailboxes.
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
  // Sets each mailbox's share. All writes before `first_unapplied` have been applied. It needs the tree's write lock.
  void publish(std::uint64_t first_unapplied, MonoTime now);

 private:
  struct Timed {
    std::uint64_t number = 0;
    MonoTime since{};
  };

  std::vector<Mailbox*> fronts_;
  std::optional<Timed> timed_;
  double peak_load_ = 0;  // The highest load since the last timed write was applied.
  WindowSizer sizer_;
};

}  // namespace quorate::replica
