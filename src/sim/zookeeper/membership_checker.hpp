#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/membership_manager.hpp"
#include "sim/cluster/surroundings.hpp"

namespace quorate::sim {

class ReplicaServer;

// Checks what the membership policy of one process decides: whom it dials, admits, replaces and retires, and when the
// feature level rises.
class MembershipChecker {
 public:
  // `servers` are all machines, by id. Everything that is referred to outlives the process.
  MembershipChecker(const ReplicaServer& self, const std::vector<ReplicaServer*>& servers, const Surroundings& around,
                    Counters& counters)
      : self_(self), servers_(servers), around_(around), counters_(counters) {}

  // See host::MemberObserver.
  void on_peers(const node::PeerList& list);
  void before_round();
  void after_round(const node::MembershipManager::Round& round);

  // Returns what the policy has yet to achieve for this member of a healed cluster, or nothing (I-401).
  [[nodiscard]] std::string unfinished_work() const;

 private:
  void check_change(const node::MembershipManager::Change& change) const;
  void check_role_change(const node::MembershipManager::Change& change) const;
  void check_addresses() const;
  void check_first_voters() const;
  void check_feature_level() const;
  [[nodiscard]] std::uint32_t level_due(std::uint32_t supported) const;
  [[nodiscard]] const ReplicaServer& server(NodeId id) const;
  [[nodiscard]] bool is_linked(NodeId id) const;
  [[nodiscard]] bool misdials(NodeId id) const;
  [[nodiscard]] const raft::Configuration& current() const;
  [[nodiscard]] const std::vector<formats::ServerLine>& listed() const;

  const ReplicaServer& self_;
  const std::vector<ReplicaServer*>& servers_;
  Surroundings around_;
  Counters& counters_;
  std::vector<node::Peer> peers_;
  std::vector<raft::Member> members_before_round_;  // Only a leader records them.
};

}  // namespace quorate::sim
