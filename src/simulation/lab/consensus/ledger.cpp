#include "simulation/lab/consensus/ledger.hpp"

namespace quorate::lab {

std::string ballot_text(const paxos::Ballot& ballot) {
  return ballot == paxos::Ballot{} ? "none" : fmt::format("{}.{}", ballot.counter, raw(ballot.proposer));
}

std::vector<Named> Ledger::invariants() {
  return {{"agreement", "At most one value is chosen in an instance."},
          {"validity", "A chosen value was requested by a client, or is a no-op."},
          {"chosen-value-kept", "Once a value is chosen, every higher ballot carries that value."},
          {"one-value-per-ballot", "A ballot has one proposer, which proposes one value in each instance."},
          {"learned-is-chosen", "A server learns or applies a value only after a quorum accepted it in one ballot."}};
}

void Ledger::accepted(Id acceptor, std::uint64_t instance, const paxos::Ballot& ballot, const std::string& value) {
  Instance& record = instances_[instance];
  Votes& votes = record.ballots.try_emplace(ballot, Votes{.value = value, .acceptors = {}}).first->second;
  if (votes.value != value) {
    world_.violate("one-value-per-ballot", fmt::format("ballot {} carries both {} and {} in instance {}",
                                                       ballot_text(ballot), votes.value, value, instance));
    return;
  }
  votes.acceptors.insert(acceptor);
  if (votes.acceptors.size() >= quorum_) {
    if (!requested_.contains(value)) {
      world_.violate("validity", fmt::format("{} is chosen in instance {}, but nobody requested it", value, instance));
    }
    chosen_count_ += record.chosen ? 0U : 1U;
    record.chosen = std::min(record.chosen.value_or(ballot), ballot);
  }
  if (record.chosen) {
    check_later_ballots(instance, record);
  }
}

// Condition P2a of "Paxos Made Simple", from which agreement follows.
void Ledger::check_later_ballots(std::uint64_t number, const Instance& instance) {
  const auto first = instance.ballots.find(*instance.chosen);
  for (auto later = std::next(first); later != instance.ballots.end(); ++later) {
    if (later->second.value != first->second.value) {
      const bool is_chosen = later->second.acceptors.size() >= quorum_;
      world_.violate(is_chosen ? "agreement" : "chosen-value-kept",
                     fmt::format("in instance {}, {} is chosen in ballot {}, and {} is {} in ballot {}", number,
                                 first->second.value, ballot_text(first->first), later->second.value,
                                 is_chosen ? "chosen" : "accepted", ballot_text(later->first)));
    }
  }
}

void Ledger::learned(Id learner, std::uint64_t instance, const std::string& value) {
  const std::optional<std::string> truth = chosen(instance);
  if (truth != value) {
    world_.violate("learned-is-chosen", fmt::format("{} takes {} as the value of instance {}, where {} is chosen",
                                                    world_.name(learner), value, instance, truth.value_or("nothing")));
  }
}

std::optional<std::string> Ledger::chosen(std::uint64_t instance) const {
  const auto found = instances_.find(instance);
  if (found == instances_.end() || !found->second.chosen) {
    return std::nullopt;
  }
  return found->second.ballots.at(*found->second.chosen).value;
}

}  // namespace quorate::lab
