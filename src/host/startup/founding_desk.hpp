#pragma once

// This server's part in the founding of its cluster, and what it says to others about it afterwards (design chapter 5,
// docs/internals/founding.md): drives paxos::Founding over the data directory. Messages are handed in and out, so that
// it does not matter what carries them.

#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "formats/peer/peer_hello.hpp"
#include "host/common/peer_options.hpp"
#include "paxos/founding.hpp"
#include "raft/common/configuration.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::host {

class FoundingDesk {
 public:
  // `state`: what this directory says. Its start has begun; it outlives the desk.
  FoundingDesk(const PeerOptions& options, storage::DataDirectory& directory, const paxos::FoundingState& state);

  // Also answers a server that has imported data; see ImportDecision.
  void receive(NodeId from, const paxos::FoundingMessage& message);
  // Moves time on, and writes what has to be durable before it is said. An error is final, but for no_space.
  Result<void> turn(MonoTime now);
  // What may leave now; replaces `into`.
  void take_outgoing(std::vector<paxos::FoundingEnvelope>& into);

  // Once it is durable.
  [[nodiscard]] const paxos::Cluster* cluster() const { return founding_.cluster(); }
  [[nodiscard]] paxos::Report report() const { return founding_.report(); }
  // Who asks is told whether it belongs to the cluster by `committed`, and whether that has a leader.
  void follow(const raft::Configuration& committed);
  void set_led(bool is_led) { founding_.set_led(is_led); }

 private:
  void announce_departure(NodeId to);

  storage::DataDirectory& directory_;
  std::optional<paxos::ClusterId> source_;  // The cluster that a restored directory has its data from.
  ImportDecision import_;
  paxos::Founding founding_;
  paxos::FoundingOutput output_;
  std::vector<paxos::FoundingEnvelope> outgoing_;
};

[[nodiscard]] formats::PeerIdentity identity_of(const storage::Identity& identity);

}  // namespace quorate::host
