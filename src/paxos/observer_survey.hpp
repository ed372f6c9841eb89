#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "paxos/cluster.hpp"

namespace quorate::paxos {

// What the listed observers have told an empty voter. They take no part in a bootstrap, but one that belongs to a
// cluster prevents it. That happens when an operator lists new servers as the voters and the old ones as
// observers, and when all voters have lost their disks. Pure.
class ObserverSurvey {
 public:
  struct Reply {
    MonoTime at{};
    std::optional<ClusterId> cluster = {};
    bool is_led = false;
  };

  // A silent observer is awaited for `wait_us`, and a reply counts for as long.
  ObserverSurvey(const std::vector<NodeId>& observers, std::int64_t wait_us) : wait_us_(wait_us) {
    for (const NodeId id : observers) {
      replies_[id];
    }
  }

  // False: `from` is no listed observer.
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
