#pragma once

// TimeChecker steps the servers' wall clocks, and checks the timestamps of entries and the lifetimes of TTL znodes
// against the simulation's true time.
//
// In half of the runs one machine has a bad time source, which steps its clock forward and back, even before its first
// start. In a quarter, all clocks begin an hour behind and are repaired one by one. The checks end at the first clock
// fault of the Nemesis, because those can affect any number of clocks, and no cluster could compensate for that.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replica/replica.hpp"
#include "sim/cluster/surroundings.hpp"
#include "sim/zookeeper/chronicle.hpp"

namespace quorate::sim {

class ReplicaServer;

class TimeChecker {
 public:
  TimeChecker(const Surroundings& around, const std::vector<ReplicaServer*>& servers, Prng prng);

  // Call it for each machine before it starts.
  void add(ReplicaServer& server);
  // Repairs all clocks for good.
  void stop();

  // Call it after each turn of a replica. `ticked` is the world's time at the replica's last tick.
  void after_turn(const replica::Replica& replica, MonoTime ticked);
  void committed(const raft::Entry& entry, const Written& written);
  // After stop(), describes how far the leader's time is behind. Returns an empty string once it is correct.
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
  std::optional<MonoTime> bad_unknowing_since_;  // The last tick at which server `bad_` did not know the time yet.
  bool is_excused_ = false;
  std::map<std::pair<Term, Index>, WallTime> appended_;  // The true time of each batch, by its last entry.
  std::vector<Stamp> stamps_{1};                         // One per committed entry, by index.
  std::int64_t leader_behind_ms_ = 0;                    // How far the leader's time was behind in its last iteration.
  bool is_leader_alone_ = false;
  std::uint64_t steps_ = 0;
  std::uint64_t checked_ttls_ = 0;
};

}  // namespace quorate::sim
