#pragma once

// Decides which peers are accepted, and which messages they may send (R-801, R-805, S-304). The same rules apply to
// inbound and outbound connections.
//
// Any server of this cluster is accepted, unless its incarnation was removed. A peer whose incarnation is not in the
// current configuration is a "guest", and may send only certain messages. Guests are needed because a server that was
// down while its peers were replaced can learn the new configuration only from those unknown peers.

#include <cstdint>
#include <span>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// The local knowledge against which a peer's identity is checked.
struct Acquaintance {
  formats::PeerIdentity self;
  std::uint32_t feature_level = 0;       // The feature level in force in this server's cluster.
  paxos::Incarnation incarnation;        // The incarnation of the member with the peer's id; zero if there is none.
  std::uint64_t start = 0;               // The highest start counter seen from that incarnation.
  bool is_here = false;                  // A link to that incarnation is up.
  std::span<const paxos::Seat> removed;  // The incarnations that the cluster has removed.
  bool is_wanted = false;                // A membership change in progress adds the peer.
};

// Checks the peer's identity, on a connection between members or on a bootstrap connection.
[[nodiscard]] formats::Verdict judge_identity(const Acquaintance& known, const formats::PeerIdentity& other,
                                              std::uint32_t feature_level, formats::Lane lane);
// Checks the greeting of a server that has dialed this one.
[[nodiscard]] formats::Verdict judge_hello(const Acquaintance& known, const formats::Hello& hello);
// Checks the answer of the server that this one dialed as `receiver`. If the answer is a rejection, returns its
// verdict.
[[nodiscard]] formats::Verdict judge_answer(const Acquaintance& known, const formats::HelloAnswer& answer,
                                            NodeId receiver, formats::Lane lane);

// Whether this message is accepted from a peer that is not in the configuration. Votes and acknowledgements are not,
// because they could be credited to a member that has the same id but another incarnation.
[[nodiscard]] bool may_come_from_guest(const formats::PeerMessage& message);

}  // namespace quorate::node
