#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "admin/cluster/reports.hpp"
#include "base/ids.hpp"

namespace quorate::admin {

// The latest periods in which this server could not serve its clients, or had lost another member. They tell an expiry
// that a server caused from one that the client caused. All times are monotonic, so no wrong clock can misplace them.
class OutageHistory {
 public:
  static constexpr std::size_t outages_max = 128;
  static constexpr std::size_t ends_max = 1024;
  static constexpr std::int64_t pause_ms_min = 1500;  // An idle loop turns once a second.

  // This server is `starting` until it is first seen without a cause.
  OutageHistory(NodeId self, MonoTime started);

  // In every turn of the loop. A long gap between two calls is a pause.
  void keep_time(MonoTime now);
  // `server` has been unable to serve since `since`. An outage keeps the cause with which it began.
  void note_outage(NodeId server, OutageCause cause, MonoTime since);
  void note_service(NodeId server, MonoTime now);
  void note_process_ended(NodeId server, MonoTime now);
  // `newest` is the zxid of the latest end of a session that this server has applied. Call it before note_service().
  void note_ends(Zxid newest, MonoTime now);

  // An outage of this server lasts.
  [[nodiscard]] bool is_out() { return open_period(self_) != nullptr; }
  // Oldest first, on a clock that shows `wall_ms` at `now`.
  [[nodiscard]] std::vector<Outage> outages(MonoTime now, std::uint64_t wall_ms) const;
  // EndReport::seen_ms, on the same clock.
  [[nodiscard]] std::uint64_t seen_ms(Zxid end, MonoTime now, std::uint64_t wall_ms) const;

 private:
  struct Period {
    NodeId server{};
    OutageCause cause = OutageCause::starting;
    MonoTime began{};
    std::optional<MonoTime> ended = {};
  };
  [[nodiscard]] Period* open_period(NodeId server);

  NodeId self_;
  std::optional<MonoTime> last_turn_;
  std::deque<Period> periods_;
  std::deque<std::pair<Zxid, std::optional<MonoTime>>> ends_;  // Ascending.
};

}  // namespace quorate::admin
