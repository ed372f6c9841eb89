#include "simulation/lab/paxos/checker.hpp"

#include <algorithm>

namespace quorate::lab::basic_paxos {

std::vector<Named> Checker::invariants() {
  std::vector<Named> all = Ledger::invariants();
  all.push_back({"unique-ballots", "No ballot is used for two attempts, even across a restart."});
  all.push_back(
      {"promise-kept", "An acceptor's promised ballot never decreases, and is never below its accepted one."});
  all.push_back({"answers-are-durable", "A crash loses no promise and no acceptance that the acceptor has sent."});
  return all;
}

void Checker::sent(Id from, Id to, std::uint64_t decree, const paxos::Message& message) {
  if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
    if (!prepares_.emplace(decree, prepare->ballot, to).second) {
      world_.violate("unique-ballots", fmt::format("{} uses ballot {} a second time in instance {}", world_.name(from),
                                                   ballot_text(prepare->ballot), decree));
    }
  } else if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
    Answers& answers = answers_[from][decree];
    answers.promised = std::max(answers.promised, promise->ballot);
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    values_[{decree, accept->proposal.ballot}] = accept->proposal.value.view();
  } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message)) {
    Answers& answers = answers_[from][decree];
    answers.accepted = std::max(answers.accepted, accepted->ballot);
    ledger_.accepted(from, decree, accepted->ballot, values_[{decree, accepted->ballot}]);
  }
}

void Checker::stored(Id id, std::uint64_t decree, const paxos::Durable& before, const paxos::Durable& after) {
  const paxos::Ballot accepted = after.accepted ? after.accepted->ballot : paxos::Ballot{};
  if (after.promised < before.promised || after.promised < accepted) {
    world_.violate(
        "promise-kept",
        fmt::format("in instance {}, {} had promised {}; now it has promised {} and accepted {}", decree,
                    world_.name(id), ballot_text(before.promised), ballot_text(after.promised), ballot_text(accepted)));
  }
  if (after.accepted && after.accepted != before.accepted) {
    ledger_.accepted(id, decree, accepted, std::string(after.accepted->value.view()));
  }
}

void Checker::crashed(Id id, const Disk& disk) {
  for (const auto& [decree, answers] : answers_[id]) {
    const auto found = disk.find(decree);
    const paxos::Durable kept = found == disk.end() ? paxos::Durable{} : found->second;
    const bool lost_acceptance = (kept.accepted ? kept.accepted->ballot : paxos::Ballot{}) < answers.accepted;
    if (lost_acceptance || kept.promised < answers.promised) {
      world_.violate("answers-are-durable",
                     fmt::format("{} said that it had {} ballot {} in instance {}, and has forgotten it",
                                 world_.name(id), lost_acceptance ? "accepted" : "promised",
                                 ballot_text(lost_acceptance ? answers.accepted : answers.promised), decree));
    }
  }
}

}  // namespace quorate::lab::basic_paxos
