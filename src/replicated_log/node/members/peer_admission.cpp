#include "replicated_log/node/members/peer_admission.hpp"

#include <algorithm>
#include <variant>

namespace quorate::node {

using formats::Verdict;

Verdict judge_identity(const Acquaintance& known, const formats::PeerIdentity& other, std::uint32_t feature_level,
                       formats::Lane lane) {
  if (lane == formats::Lane::founding) {
    return Verdict::welcome;  // The bootstrap protocol checks membership itself, and must hear every server to do so.
  }
  constexpr paxos::ClusterId none;
  if (known.self.cluster == none || other.cluster == none) {
    return Verdict::no_cluster;
  }
  if (other.cluster != known.self.cluster) {
    return Verdict::foreign_cluster;
  }
  if (feature_level < known.feature_level) {
    return Verdict::feature_level;
  }
  if (other.incarnation == known.incarnation) {
    return other.start < known.start ? Verdict::outdated : Verdict::welcome;
  }
  if (std::ranges::find(known.removed, paxos::Seat{.id = other.server, .incarnation = other.incarnation}) !=
      known.removed.end()) {
    return known.is_wanted ? Verdict::wanted_anew : Verdict::removed;
  }
  return known.is_here ? Verdict::incarnation : Verdict::welcome;
}

Verdict judge_hello(const Acquaintance& known, const formats::Hello& hello) {
  if (!formats::common_version(formats::known_versions, hello.versions)) {
    return Verdict::version;
  }
  if (hello.receiver != known.self.server) {
    return Verdict::wrong_receiver;
  }
  return judge_identity(known, hello.sender, hello.feature_level, hello.lane);
}

Verdict judge_answer(const Acquaintance& known, const formats::HelloAnswer& answer, NodeId receiver,
                     formats::Lane lane) {
  if (answer.verdict != Verdict::welcome) {
    return answer.verdict;
  }
  if (!formats::common_version(formats::known_versions, answer.versions)) {
    return Verdict::version;
  }
  if (answer.sender.server != receiver) {
    return Verdict::wrong_receiver;
  }
  return judge_identity(known, answer.sender, answer.feature_level, lane);
}

bool may_come_from_guest(const formats::PeerMessage& message) {
  if (std::holds_alternative<formats::Standing>(message)) {
    return true;
  }
  const auto* const from_core = std::get_if<raft::Message>(&message);
  return from_core != nullptr && (std::holds_alternative<raft::VoteRequest>(*from_core) ||
                                  std::holds_alternative<raft::AppendRequest>(*from_core) ||
                                  std::holds_alternative<raft::Heartbeat>(*from_core) ||
                                  std::holds_alternative<raft::SnapshotChunk>(*from_core) ||
                                  std::holds_alternative<raft::TimeoutNow>(*from_core) ||
                                  raft::read_request_in(*from_core) || raft::is_for_repair(*from_core));
}

}  // namespace quorate::node
