#pragma once

// Logs that the server has begun to serve, and from then on logs notable changes in its replica. Changes made earlier,
// during log replay or catch-up, are not logged.

#include "programs/server/config/config.hpp"
#include "programs/server/process/counter_lines.hpp"
#include "programs/server/process/event_lines.hpp"
#include "programs/server/startup/start.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

class ServiceLog {
 public:
  // `figures` holds the startup measurements up to the point where the log was read.
  ServiceLog(const Config& config, const replica::Replica& replica, const StartFigures& figures)
      : config_(config), replica_(replica), figures_(figures) {}

  // Notes when the loop began to run.
  void start(MonoTime now) { started_ = now; }
  // Logs that the server serves, and adds the time since start() to the figures.
  void announce();
  // Logs what has changed since the last call. Call it once a second.
  void tick();

  [[nodiscard]] bool has_announced() const { return has_announced_; }
  [[nodiscard]] const StartFigures& figures() const { return figures_; }

 private:
  void warn_of_counters();
  void report_feature_level();
  void report_lock_hold();

  const Config& config_;
  const replica::Replica& replica_;
  StartFigures figures_;
  ChangeLines changes_;
  CounterLines counters_;
  std::uint64_t elections_us_ = 0;  // How long all elections up to the last tick took together.
  std::uint64_t election_ms_ = 0;   // How long the latest one took.
  MonoTime started_{};
  std::uint32_t feature_level_ = 0;  // As of the last tick.
  bool has_announced_ = false;
  bool has_missed_source_ = false;
  bool holds_locks_ = false;  // As of the last tick.
};

}  // namespace quorate::server
