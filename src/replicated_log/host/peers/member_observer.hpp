#pragma once

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/host/peers/peer_types.hpp"
#include "replicated_log/node/membership_manager.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

// Hooks for observing the inputs and outputs of a member's node. A server uses them to keep the last messages for the
// report of a failed assertion, and the simulator uses them to run its invariant checkers.
class MemberObserver {
 public:
  virtual ~MemberObserver() = default;

  // The membership policy has decided which servers are dialed, and where.
  virtual void on_peers(const node::PeerList& /*list*/) {}
  // These two are called before and after each round of the membership policy.
  virtual void before_round() {}
  virtual void after_round(const node::MembershipManager::Round& /*round*/) {}

  virtual void before_link_event(const LinkEvent& /*event*/) {}
  virtual void before_message(NodeId /*from*/, const formats::PeerMessage& /*message*/, MonoTime /*now*/) {}
  // `taken` is the result that the node returned for the message.
  virtual void after_message(const Result<void>& /*taken*/) {}

  virtual void before_tick(MonoTime /*now*/) {}
  // Called before the member acts on `output`. The simulator removes messages from `output` to drop or reorder them.
  virtual void after_output(node::Output& /*output*/) {}
  // The node has been told that everything up to `token` is durable.
  virtual void after_flush(raft::PersistToken /*token*/) {}
};

}  // namespace quorate::host
