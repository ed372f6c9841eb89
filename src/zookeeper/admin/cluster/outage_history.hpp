#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// The latest periods in which this server could not serve its clients, or could not reach another member. They show
// whether a server or the client caused a session's expiry. All times are monotonic, so a wrong wall clock does not
// affect them.
class OutageHistory {
 public:
  static constexpr std::size_t outages_max = 128;
  static constexpr std::size_t ends_max = 1024;
  static constexpr std::int64_t pause_ms_min = 1500;  // An idle loop still iterates once a second.

  // The history begins with a `starting` outage of this server, which lasts until the first note_service() for it.
  OutageHistory(NodeId self, MonoTime started);

  // Call this in every iteration of the event loop. A long gap between two calls is recorded as a pause.
  void keep_time(MonoTime now);
  // `server` has been unable to serve since `since`. An outage keeps the cause with which it began.
  void note_outage(NodeId server, OutageCause cause, MonoTime since);
  void note_service(NodeId server, MonoTime now);
  void note_process_ended(NodeId server, MonoTime now);
  // Records when session ends were applied. `newest` is the zxid of the latest one. Call this before note_service().
  void note_ends(Zxid newest, MonoTime now);

  // Returns whether this server is in an outage now.
  [[nodiscard]] bool is_out() { return open_period(self_) != nullptr; }
  // Returns the outages, oldest first, in wall-clock time. `wall_ms` is the wall-clock time at `now`.
  [[nodiscard]] std::vector<Outage> outages(MonoTime now, std::uint64_t wall_ms) const;
  // Returns when this server applied the session end with this zxid, in wall-clock time. See EndReport::seen_ms.
  [[nodiscard]] std::uint64_t seen_ms(Zxid end, MonoTime now, std::uint64_t wall_ms) const;
  // Returns a number that rises whenever an outage begins, ends or gets another cause.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

 private:
  struct Period {
    NodeId server{};
    OutageCause cause = OutageCause::starting;
    MonoTime began{};
    std::optional<MonoTime> ended = {};
  };
  [[nodiscard]] Period* open_period(NodeId server);

  NodeId self_;
  std::uint64_t revision_ = 0;
  std::optional<MonoTime> last_turn_;
  std::deque<Period> periods_;
  std::deque<std::pair<Zxid, std::optional<MonoTime>>> ends_;  // Sorted by zxid.
};

}  // namespace quorate::admin
