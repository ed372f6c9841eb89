#pragma once

// TimeChecker makes the servers' wall clocks wrong. It then checks the timestamps of entries and the lifetimes of TTL
// znodes against the simulation's true time.
//
// In half of the runs, one machine's clock keeps jumping forward and back, beginning before its first start. In a
// quarter of the runs, all clocks begin an hour behind and are corrected one by one. The checks stop once the general
// fault injector (Nemesis) disturbs a clock. Its faults can hit any number of clocks, which no cluster could tolerate.

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::sim {

class ReplicaServer;

class TimeChecker {
 public:
  TimeChecker(const Surroundings& around, const std::vector<ReplicaServer*>& servers, Prng prng);

  // Registers a machine. Must be called before that machine starts.
  void add(ReplicaServer& server);
  // Corrects all wall clocks, and stops disturbing them.
  void stop();

  // Must be called after each iteration of a replica's event loop. `ticked` is the simulation time of the replica's
  // last tick.
  void after_turn(const replica::Replica& replica, MonoTime ticked);
  void committed(const raft::Entry& entry, const Written& written);
  // For use after stop(). Describes how far the leader's time lags the true time, or returns an empty string if it has
  // caught up.
  [[nodiscard]] std::string what_waits() const;

  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  [[nodiscard]] std::uint64_t checked_ttls() const { return checked_ttls_; }

 private:
  struct Stamp {
    Term term{};
    WallTime true_time{};
    std::int64_t behind_ms = 0;  // How far the entry's timestamp is behind the true time.
  };

  void step_bad_clock();
  void set_error(ReplicaServer& server, std::int64_t error_ms);
  void excuse_sole_voter(const replica::Replica& replica, MonoTime ticked);
  [[nodiscard]] bool is_checking(RuleId rule) const;

  Surroundings around_;
  const std::vector<ReplicaServer*>& servers_;
  Prng prng_;
  NodeId bad_{};  // The machine with the bad time source, if there is one.
  bool all_begin_behind_ = false;
  bool is_over_ = false;
  std::int64_t bad_error_ms_ = 0;
  MonoTime bad_stepped_{};
  // The latest tick of each server that has not yet decided, after its start, what time it is.
  std::map<NodeId, MonoTime> unknowing_since_;
  bool is_excused_ = false;
  // The true time at which a leader appended each batch of entries, keyed by the batch's last entry.
  std::map<std::pair<Term, Index>, WallTime> appended_;
  std::vector<Stamp> stamps_{1};       // One per committed entry, by index.
  std::int64_t leader_behind_ms_ = 0;  // How far the leader's time lagged the true time at the last after_turn().
  bool is_leader_alone_ = false;
  std::uint64_t steps_ = 0;
  std::uint64_t checked_ttls_ = 0;
};

}  // namespace quorate::sim
