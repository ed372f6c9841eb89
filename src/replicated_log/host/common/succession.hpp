#pragma once

// After the operator has accepted a data loss, the members abandon their cluster and form a new one, called the
// successor. This class decides when a member leaves the old cluster. Members without a leader tell each other
// where their logs end, and a member leaves in three cases:
//
// 1. The operator has accepted this member's loss, the member has every entry that the running members have, and a
//    majority of the listed voters would follow it. It starts the successor from its own data, like `quorate rescue`.
// 2. Another server has left as in case 1, and has kept all of this member's entries.
// 3. The successor already exists, which means that a majority has left permanently.
//
// A member that hears of a leader never leaves. The successor cannot start before a majority has left, because only
// servers outside the old cluster can vote in the election that creates it (replicated_log/paxos/restore.hpp).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/raft/common/types.hpp"

namespace quorate::host {

class Succession {
 public:
  // This member's state at the time of a tick.
  struct View {
    std::vector<NodeId> voters;  // The voters in the server lines, sorted by id.
    raft::LogId last{};
    bool is_led = false;
    bool is_fetching = false;    // The member's log is still growing, or is not durable yet.
    bool is_incomplete = false;  // The member's log has lost entries to damage.
    bool is_accepted = false;
    std::optional<std::string> split_risk = {};
    QuorumGroups groups = {};  // The groups and weights of `voters`.
  };
  struct Step {
    std::optional<paxos::LossNote> note = {};  // To be sent to all other listed servers.
    bool founds = false;    // This member must leave now, and start the new cluster from its own data.
    NodeId follows{};       // If set, leave now and join the new cluster that this peer has started.
    NodeId objector{};      // A server, if any, that has reported that leaving could split the cluster in two.
    std::string wait = {};  // A phrase that tells the operator why the accepted loss has had no effect yet.
  };

  Succession(NodeId self, paxos::ClusterId cluster, std::int64_t election_us)
      : self_(self), cluster_(cluster), election_us_(election_us) {}

  // Call this only with messages from listed servers.
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  // Call this once a second.
  [[nodiscard]] Step tick(const View& view, MonoTime now);

 private:
  template <class Content>
  struct Heard {
    Content content;
    MonoTime at{};
  };

  void forget_old(MonoTime now);
  [[nodiscard]] NodeId find_stance(paxos::LossNote::Stance stance) const;
  [[nodiscard]] NodeId find_led_member() const;
  [[nodiscard]] NodeId find_founder(const View& view) const;
  [[nodiscard]] std::vector<NodeId> missing_voters(const View& view) const;
  [[nodiscard]] std::string find_obstacle(const View& view) const;

  NodeId self_;
  paxos::ClusterId cluster_;
  std::int64_t election_us_;
  std::map<NodeId, Heard<paxos::LossNote>> notes_;
  std::map<NodeId, Heard<paxos::Answer>> answers_;
  std::optional<MonoTime> leaderless_since_;
  std::optional<MonoTime> ready_since_;  // Since when there has been no obstacle to leaving.
  raft::LogId ready_with_{};             // The log's last entry, unchanged since `ready_since_`.
};

}  // namespace quorate::host
