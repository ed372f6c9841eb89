#pragma once

// Measures watch fan-out. Every connection watches the same znode, and the load times how long a change takes to reach
// them all.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "support/base/histogram.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/client/load/connection.hpp"
#include "zookeeper/client/load/fleet.hpp"

namespace quorate::client::load {

struct WatchResult {
  Histogram all_us;    // The time from sending the change to the last watcher's event, once per round.
  Histogram first_us;  // The time from sending the change to the first watcher's event.
  Histogram each_us;   // The time from sending the change to each watcher's event.
};

class WatchLoad {
 public:
  // Every connection of the fleet is a watcher; connection 0 also makes the changes.
  WatchLoad(Fleet& fleet, std::string path);

  // Runs whole rounds until the deadline. In a round, all connections set a data watch, the znode is changed, and all
  // get their event.
  Result<void> run_until(MonoTime deadline);
  void reset_result() { result_ = WatchResult{}; }
  [[nodiscard]] const WatchResult& result() const { return result_; }

 private:
  Result<void> run_round();
  // Waits until every connection has received its event (`are_events`) or the reply to its watch request.
  Result<void> gather(bool are_events, MonoTime since);
  Result<void> take(const Incoming& incoming, bool are_events, std::int64_t latency_us);
  void note_event(std::uint64_t latency_us);

  Fleet& fleet_;
  std::string path_;
  std::string watch_frame_;
  std::string change_frame_;
  std::vector<std::size_t> ready_;
  std::size_t left_ = 0;
  WatchResult result_;
};

}  // namespace quorate::client::load
