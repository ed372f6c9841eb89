#pragma once

// LeaderSurvey decides whether a server with damaged data may set it aside. It asks the other servers whether
// they follow a leader. If they have done so for several election timeouts without this server, they hold all that was
// acknowledged. Of several servers that ask at once, the one with the lowest id goes first.

#include <cstdint>
#include <map>
#include <vector>

#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

class LeaderSurvey {
 public:
  // The others must report a leader for this many election timeouts. A server may still report one for two timeouts
  // after the leader is gone.
  static constexpr std::int64_t election_timeouts = 4;

  LeaderSurvey(const ClusterOptions& cluster, const storage::Identity& identity);

  // Returns the questions to send, or none if it is too early to ask again.
  [[nodiscard]] std::vector<paxos::FoundingEnvelope> ask(MonoTime now);
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now);
  [[nodiscard]] bool is_led() const;

 private:
  NodeId self_;
  std::vector<NodeId> others_;
  std::map<NodeId, MonoTime> answered_;  // When each server last answered.
  std::int64_t election_ms_;
  paxos::ClusterId cluster_;
  paxos::Incarnation incarnation_;
  std::uint64_t nonce_ = 0;
  MonoTime ask_again_{};
  bool is_known_ = false;  // Some server has reported a leader.
  MonoTime led_since_{};   // Since then, reports of a leader have come at most an election timeout apart.
  MonoTime led_last_{};    // The time of the latest such report.
};

}  // namespace quorate::host
