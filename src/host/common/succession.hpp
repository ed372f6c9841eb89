#pragma once

// Succession decides when a member leaves its cluster for the one that goes on after an accepted loss. Members
// without a leader tell each other where their logs end, and a member leaves in three cases:
//
//  - The operator has accepted its loss, it has all that the running members have, and a majority of the listed voters
//    would follow. It then starts the successor from its own data, as `quorate rescue` would.
//  - Such a server has left, and has kept all of this member's entries.
//  - The successor exists, so a majority has left for good.
//
// A member that hears of a leader never leaves. That the successor starts only after a majority has left is the work of
// the election among restored servers (paxos/restore.hpp), in which members of a cluster have no vote.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "paxos/founding.hpp"
#include "raft/common/types.hpp"

namespace quorate::host {

class Succession {
 public:
  // This member, at a tick.
  struct View {
    std::vector<NodeId> voters;  // As listed, ascending.
    raft::LogId last{};
    bool is_led = false;
    bool is_fetching = false;    // Its log is still growing, or is not durable yet.
    bool is_incomplete = false;
    bool is_accepted = false;
    std::optional<std::string> split_risk = {};
  };
  struct Step {
    std::optional<paxos::LossNote> note = {};  // For all other listed servers.
    bool founds = false;                       // This member leaves now, and its data starts the successor.
    NodeId follows{};                          // It leaves now, for the successor that starts on this server.
    NodeId objector{};                         // A server that knows of a split risk.
    std::string wait = {};                     // Why an accepted loss has no effect yet, as a clause.
  };

  Succession(NodeId self, paxos::ClusterId cluster, std::int64_t election_us)
      : self_(self), cluster_(cluster), election_us_(election_us) {}

  // Only for messages of listed servers.
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  // Once a second.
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
  std::optional<MonoTime> ready_since_;  // Without an obstacle,
  raft::LogId ready_with_{};             // and with this last entry.
};

}  // namespace quorate::host
