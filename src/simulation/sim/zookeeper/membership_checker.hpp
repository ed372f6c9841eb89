#pragma once

#include <string>
#include <vector>

#include "replicated_log/node/membership_manager.hpp"
#include "simulation/sim/cluster/surroundings.hpp"

namespace quorate::sim {

class ReplicaServer;

// Checks the decisions of one process's node::MembershipManager: which servers it connects to, admits, replaces and
// removes.
class MembershipChecker {
 public:
  // `servers` are all machines, in the order of their ids. All arguments must outlive the process.
  MembershipChecker(const ReplicaServer& self, const std::vector<ReplicaServer*>& servers, const Surroundings& around,
                    Counters& counters)
      : self_(self), servers_(servers), around_(around), counters_(counters) {}

  // The server forwards these callbacks of host::MemberObserver. A round is one evaluation of the membership policy.
  void on_peers(const node::PeerList& list);
  void before_round();
  void after_round(const node::MembershipManager::Round& round);

  // Describes the membership work that is still due after healing. Returns an empty string if there is none (I-401).
  [[nodiscard]] std::string unfinished_work() const;

 private:
  void check_change(const node::MembershipManager::Change& change) const;
  void check_role_change(const node::MembershipManager::Change& change) const;
  void check_demotion(const node::MembershipManager::Change& change) const;
  void check_addresses() const;
  void check_first_voters() const;
  [[nodiscard]] const ReplicaServer& server(NodeId id) const;
  [[nodiscard]] bool is_linked(NodeId id) const;
  [[nodiscard]] bool has_say_on_voters(const raft::Member& member) const;
  [[nodiscard]] bool has_unread_report() const;
  [[nodiscard]] bool misdials(NodeId id) const;
  [[nodiscard]] const raft::Configuration& current() const;
  [[nodiscard]] const std::vector<formats::ServerLine>& listed() const;

  const ReplicaServer& self_;
  const std::vector<ReplicaServer*>& servers_;
  Surroundings around_;
  Counters& counters_;
  std::vector<node::Peer> peers_;
  std::vector<raft::Member> members_before_round_;  // The members at the last before_round() as leader.
};

}  // namespace quorate::sim
