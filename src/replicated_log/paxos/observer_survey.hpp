#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "replicated_log/paxos/cluster.hpp"
#include "support/base/ids.hpp"

namespace quorate::paxos {

// Collects the answers that a voter with an empty data directory gets from the listed observers. Observers do not vote
// in a bootstrap, but no bootstrap may start if an observer already belongs to a cluster. That happens if all
// voters have lost their disks, or if an operator lists new servers as the voters and the old servers as observers.
class ObserverSurvey {
 public:
  struct Reply {
    MonoTime at{};
    std::optional<ClusterId> cluster = {};
    bool is_led = false;
  };

  // `wait_us` is both how long to wait for a silent observer, and how long a reply stays valid.
  ObserverSurvey(const std::vector<NodeId>& observers, std::int64_t wait_us) : wait_us_(wait_us) {
    for (const NodeId id : observers) {
      replies_[id];
    }
  }

  // Records the reply. Returns false if `from` is not a listed observer.
  bool note(NodeId from, Reply reply);
  [[nodiscard]] bool is_waiting(MonoTime started, MonoTime now) const;
  // The observers that belong to a cluster.
  [[nodiscard]] std::vector<std::pair<NodeId, ClusterId>> told(MonoTime now) const;
  [[nodiscard]] bool knows_leader(MonoTime now) const;

 private:
  [[nodiscard]] bool names_cluster(const std::optional<Reply>& reply, MonoTime now) const;

  std::int64_t wait_us_;
  std::map<NodeId, std::optional<Reply>> replies_;
};

}  // namespace quorate::paxos
