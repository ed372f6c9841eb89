#include "simulation/lab/paxos/packet.hpp"

#include "simulation/lab/consensus/ledger.hpp"

namespace quorate::lab::basic_paxos {

std::string proposal_text(const std::optional<paxos::Proposal>& proposal) {
  return proposal ? fmt::format("{}:{}", ballot_text(proposal->ballot), proposal->value.view()) : "none";
}

std::string_view Packet::type() const {
  return types[message.index()];
}

std::size_t Packet::bytes() const {
  const Blob* value = nullptr;
  if (const auto* promise = std::get_if<paxos::Promise>(&message); promise != nullptr && promise->accepted) {
    value = &promise->accepted->value;
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    value = &accept->proposal.value;
  } else if (const auto* chosen = std::get_if<paxos::Chosen>(&message)) {
    value = &chosen->value;
  }
  return 32 + (value == nullptr ? 0 : 16 + value->size());
}

void Packet::describe(Fields& fields) const {
  fields.add("instance", decree);
  if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
    fields.add("ballot", ballot_text(prepare->ballot));
  } else if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
    fields.add("ballot", ballot_text(promise->ballot)).add("accepted", proposal_text(promise->accepted));
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    fields.add("ballot", ballot_text(accept->proposal.ballot)).add("value", accept->proposal.value.view());
  } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message)) {
    fields.add("ballot", ballot_text(accepted->ballot));
  } else if (const auto* refusal = std::get_if<paxos::Refusal>(&message)) {
    fields.add("ballot", ballot_text(refusal->ballot)).add("promised", ballot_text(refusal->promised));
  } else if (const auto* chosen = std::get_if<paxos::Chosen>(&message)) {
    fields.add("value", chosen->value.view());
  }
}

}  // namespace quorate::lab::basic_paxos
