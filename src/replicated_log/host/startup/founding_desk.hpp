#pragma once

// FoundingDesk runs this server's part of the cluster's bootstrap, and afterwards answers other servers' questions
// about the cluster (design chapter 5, docs/internals/founding.md). It drives paxos::Founding, and stores its state in
// the data directory. The caller transports the messages.

#include <optional>
#include <vector>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

class FoundingDesk {
 public:
  // `state` is the directory's bootstrap record. `directory` must outlive this object, and its begin_start() must have
  // been called.
  FoundingDesk(const PeerOptions& options, storage::DataDirectory& directory, const paxos::FoundingState& state);

  // Handles a bootstrap message. It also answers a server that has imported data; see ImportDecision.
  void receive(NodeId from, const paxos::FoundingMessage& message);
  // Advances the time, and persists the state that outgoing messages depend on. Every error except no_space is fatal
  //
  Result<void> turn(MonoTime now);
  // Replaces the contents of `into` with the messages that can be sent now.
  void take_outgoing(std::vector<paxos::FoundingEnvelope>& into);

  // Returns this server's cluster, or null until that is decided and durable.
  [[nodiscard]] const paxos::Cluster* cluster() const { return founding_.cluster(); }
  [[nodiscard]] paxos::Report report() const { return founding_.report(); }
  // These two update the answers to other servers. `committed` decides whether an asking server is a member,
  // and `is_led` says whether the cluster has a leader.
  void follow(const raft::Configuration& committed);
  void set_led(bool is_led) { founding_.set_led(is_led); }
  void restrain(paxos::Restraint restraint) { founding_.restrain(restraint); }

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
