#pragma once

// A session's timers. A timer that needs a connection and comes due without one is parked until release_parked().

#include <cstdint>
#include <map>
#include <set>
#include <tuple>

#include "support/base/ids.hpp"
#include "zookeeper/client/registration.hpp"
#include "zookeeper/client/scope.hpp"

namespace quorate::client {

class TimerQueue {
 public:
  void add(Registration key, MonoTime when, bool needs_connection, Task task);
  void cancel(Registration key);
  void cancel_owner(std::uint64_t owner);
  // Runs the timers that are due. Timers that are added meanwhile wait for the next call.
  void run_due(MonoTime now, bool has_connection);
  void release_parked();
  [[nodiscard]] MonoTime next() const { return schedule_.empty() ? end_of_time : std::get<0>(*schedule_.begin()); }
  [[nodiscard]] bool empty() const { return timers_.empty(); }

 private:
  struct Timer {
    MonoTime when{};
    bool needs_connection = false;
    Task task{};
  };
  using Slot = std::tuple<MonoTime, std::uint64_t, Registration>;  // Ordered by time, then by creation.

  std::map<Registration, Timer> timers_;
  std::set<Slot> schedule_;
  std::set<Slot> parked_;
};

}  // namespace quorate::client
