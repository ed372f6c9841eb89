#pragma once

// Succession decides when a member leaves its cluster for the successor, the new cluster that continues after the
// operator has accepted a data loss. Members without a leader tell each other where their logs end. A member
// leaves in three cases:
//
// 1. The operator has accepted this member's loss, it has every entry that the running members have, and a majority of
//    the listed voters would follow it. It then starts the successor from its own data, as `quorate rescue` would.
// 2. Another server has left as in case 1, and has kept all of this member's entries.
// 3. The successor already exists, which means that a majority has left permanently.
//
// A member that hears of a leader never leaves. The successor starts only after a majority has left, because it needs
// an election among restored servers (paxos/restore.hpp), in which members of the old cluster cannot vote.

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
  // This member's state at the time of a tick.
  struct View {
    std::vector<NodeId> voters;  // The voters in the server lines, sorted by id.
    raft::LogId last{};
    bool is_led = false;
    bool is_fetching = false;    // Its log is still growing, or is not durable yet.
    bool is_incomplete = false;  // Its log has lost entries to damage.
    bool is_accepted = false;
    std::optional<std::string> split_risk = {};
  };
  struct Step {
    std::optional<paxos::LossNote> note = {};  // To be sent to all other listed servers.
    bool founds = false;                       // This member leaves now, and its data starts the successor.
    NodeId follows{};       // If set, this member leaves now to join the successor that starts on that server.
    NodeId objector{};      // A server that knows of a split risk.
    std::string wait = {};  // Why an accepted loss has no effect yet, as a clause.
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
