#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>

#include "simulation/sim/incidents/client.hpp"

namespace quorate::sim::incidents {

// HeldLocks lets clients take locks before an incident, and checks that no lock gets a second holder. The
// holders are cut off by the incident, and may go on working for their session timeout. The old cluster may have heard
// them until just before a new cluster had its first leader. A lock counts as passed on as soon as a serving member
// lacks its znode, because any client could then take it.
class HeldLocks {
 public:
  explicit HeldLocks(Site& site) : site_(site) {}

  // Lets a new client take a lock of its own. Returns false if the cluster does not grant it.
  bool take();
  // Call this ten times a second.
  void watch();
  // Checks at the end that no holder gets its session back if writes were lost, or if the cluster is a new one. In some
  // runs, it then waits for the timeouts, and checks that a second client can take every lock.
  void judge(Machine& machine, bool has_lost_writes);
  // The number of locks that a new cluster has kept for their holders.
  [[nodiscard]] std::size_t inherited() const;

 private:
  struct Lock {
    Client holder;
    std::string path;
    std::uint64_t cluster = 0;  // The cluster that has granted it.
    MonoTime asked{};           // When the holder asked for it.
    std::set<std::uint64_t> seen_in{};
  };

  void watch_lock(Lock& lock, const MemberProcess& member);
  void hand_over();

  Site& site_;
  std::deque<Lock> locks_;
  std::map<std::uint64_t, MonoTime> last_without_leader_;  // For each cluster, the last look before its first leader.
  MonoTime last_look_{};
};

}  // namespace quorate::sim::incidents
