#pragma once

// What locks, semaphores, elections and queue claims have in common: the grant, its deadline, and its loss.
//
// A client that is cut off is not told when its session expires, so a holder keeps time itself. With T as the granted
// session timeout, it sends a sync every T/6. Counted from the sending of the last one that was answered, it reports a
// loss at T/2, and its work must have ended at 2T/3. Nobody else can take over before that.

#include <chrono>
#include <cstdint>
#include <functional>
#include <quorate/types.hpp>
#include <string>

namespace quorate::zk {

// CLOCK_BOOTTIME: it never jumps, runs on while the machine sleeps, and is the same in all processes of a machine.
struct BootClock {
  using duration = std::chrono::microseconds;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = std::chrono::time_point<BootClock>;
  static constexpr bool is_steady = true;

  [[nodiscard]] static time_point now();
};

struct Deadline {
  BootClock::time_point stop_at{};  // T/2: without a newer deadline, the grant counts as lost. Begin to stop.
  BootClock::time_point end_at{};   // 2T/3: the work must have ended.

  friend bool operator==(const Deadline&, const Deadline&) = default;
};

struct Grant {
  // The zxid that created the holder's znode. It rises from one exclusive holder to the next, even if the recipe's
  // path was deleted in between. Pass it to the guarded resource, which must refuse a lower one than it has seen.
  std::int64_t fence = 0;
  std::string path{};  // The holder's znode.
  std::int64_t session_id = 0;
  Deadline deadline{};  // At the time of the grant.

  // Makes a multi fail unless the holder's znode is still there:
  //   client.multi({grant.check(), Op::set("/balance", "7")}, {.session_id = grant.session_id});
  [[nodiscard]] Op check() const { return Op::check(path); }
};

struct Loss {
  enum class Reason : std::uint8_t {
    deadline,       // Deadline::stop_at passed. Nobody else holds before Deadline::end_at.
    session_ended,  // The session expired or the client was closed. Somebody else may hold already.
    znode_deleted,  // Somebody deleted the holder's znode. Somebody else may hold already.
  };

  Reason reason = Reason::deadline;
  std::string message{};  // For people.
  Deadline deadline{};    // The last one.
};

// These run on the client's callback thread, so a callback that blocks delays them. Each may be empty.
struct HolderCallbacks {
  // Every deadline after that of the Grant. It can be earlier than the one before, if a server grants a shorter session
  // timeout. It may run before the blocking call that acquired has returned.
  std::function<void(const Deadline&)> on_deadline{};
  // At most once for a grant, and final: no deadline follows. The znode is not deleted until the holder releases it, so
  // a holder whose session survives keeps others out while it stops.
  std::function<void(const Loss&)> on_lost{};
  // A message for the log when a pause or a silent server has used up T/3, so that a loss is near.
  std::function<void(const std::string&)> on_warning{};
};

}  // namespace quorate::zk
