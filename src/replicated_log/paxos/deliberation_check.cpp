#include "replicated_log/paxos/deliberation_check.hpp"

namespace quorate::paxos {

bool is_sound_deliberation(NodeId from, const Message& message, const Seats& enrolled) {
  const auto is_value = [&enrolled](const Blob& value) {
    const Result<Cluster> cluster = decode_cluster(value.view());
    return cluster && seats_of(*cluster) == enrolled;
  };
  if (const auto* prepare = std::get_if<Prepare>(&message)) {
    return prepare->ballot.proposer == from;
  }
  if (const auto* promise = std::get_if<Promise>(&message)) {
    return !promise->accepted || (promise->accepted->ballot < promise->ballot && is_value(promise->accepted->value));
  }
  if (const auto* accept = std::get_if<Accept>(&message)) {
    return accept->proposal.ballot.proposer == from && is_value(accept->proposal.value);
  }
  if (const auto* chosen = std::get_if<Chosen>(&message)) {
    return is_value(chosen->value);
  }
  return true;
}

}  // namespace quorate::paxos
