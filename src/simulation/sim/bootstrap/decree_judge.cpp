#include "simulation/sim/bootstrap/decree_judge.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

namespace quorate::sim {
namespace {

using paxos::Ballot;
using paxos::Seats;

std::size_t majority_of(const Seats& seats) {
  return seats.size() / 2 + 1;
}

std::string name_of(const Ballot& ballot) {
  return fmt::format("{}.{}", ballot.counter, raw(ballot.proposer));
}

}  // namespace

void DecreeJudge::violate(std::string rule, std::string words) {
  if (!violation_) {
    violation_ = Violation{.invariant = std::move(rule), .words = std::move(words) + "\n" + world_.describe()};
  }
}

void DecreeJudge::see(const paxos::FoundingEvent& event) {
  if (event.kind == paxos::FoundingEvent::Kind::store) {
    store(event.server);
  } else if (event.kind == paxos::FoundingEvent::Kind::send) {
    if (const auto* said = std::get_if<paxos::Deliberation>(&event.message->content)) {
      send(said->seats, said->message);
    }
  }
}

void DecreeJudge::store(NodeId server) {
  const paxos::FoundingState& disk = world_.disk(server);
  if (disk.cluster && disk.restore.backup) {
    restored_.insert(disk.cluster->id);
  }
  if (disk.cluster && !excuses("L-105", unless("restored-cluster", restored_.contains(disk.cluster->id)))) {
    judge_chosen(seats_of(*disk.cluster), encode_cluster(*disk.cluster));
  }
  if (disk.enrolled.empty()) {
    return;
  }
  Acceptor& acceptor = decrees_[disk.enrolled].acceptors[server];
  acceptor.promised = std::max(acceptor.promised, disk.decree.promised);
  if (disk.decree.accepted) {
    acceptor.accepted.emplace(disk.decree.accepted->ballot, disk.decree.accepted->value);
  }
}

void DecreeJudge::send(const Seats& seats, const paxos::Message& message) {
  Decree& decree = decrees_[seats];
  if (const auto* prepare = std::get_if<paxos::Prepare>(&message)) {
    decree.prepared.insert(prepare->ballot);
  } else if (const auto* promise = std::get_if<paxos::Promise>(&message)) {
    judge_answer(decree.prepared, promise->ballot);
  } else if (const auto* accept = std::get_if<paxos::Accept>(&message)) {
    if (decree.proposed.insert(accept->proposal.ballot).second) {
      judge_proposal(seats, accept->proposal);
    }
  } else if (const auto* accepted = std::get_if<paxos::Accepted>(&message)) {
    judge_answer(decree.proposed, accepted->ballot);
  } else if (const auto* chosen = std::get_if<paxos::Chosen>(&message)) {
    judge_chosen(seats, chosen->value);
  }
}

// L-106, R-118: a reply must answer a ballot that was sent in the same bootstrap attempt. A server that has moved to
// another attempt, or has lost its disk, no longer takes part in its old attempt.
void DecreeJudge::judge_answer(const std::set<Ballot>& asked, Ballot ballot) {
  if (checks("L-106") && !asked.contains(ballot)) {
    violate("L-106", fmt::format("ballot {} is answered in a bootstrap attempt that never used it", name_of(ballot)));
  }
}

// L-104: a majority must have promised this ballot. If any of them had accepted a value before, the proposal must carry
// the newest such value.
void DecreeJudge::judge_proposal(const Seats& seats, const paxos::Proposal& proposal) {
  // For each acceptor that has promised, the last proposal that it accepted below this ballot.
  std::vector<std::pair<Ballot, Blob>> before;
  for (const auto& [id, acceptor] : decrees_[seats].acceptors) {
    if (acceptor.promised >= proposal.ballot) {
      const auto next = acceptor.accepted.lower_bound(proposal.ballot);
      if (next == acceptor.accepted.begin()) {
        before.emplace_back(Ballot{}, proposal.value);
      } else {
        before.emplace_back(*std::prev(next));
      }
    }
  }
  std::ranges::sort(before, {}, &std::pair<Ballot, Blob>::first);
  // The proposer may have heard from any majority, and must use the newest value in that majority. After sorting, an
  // element can be the newest of a majority if at least (majority - 1) elements precede it.
  const auto others = static_cast<std::ptrdiff_t>(std::min(majority_of(seats) - 1, before.size()));
  const bool is_safe = std::any_of(before.begin() + others, before.end(),
                                   [&proposal](const auto& newest) { return newest.second == proposal.value; });
  if (checks("L-104") && !is_safe) {
    violate("L-104", fmt::format("ballot {} proposes a value that no majority's promises allow: {} have promised",
                                 name_of(proposal.ballot), before.size()));
  }
}

// L-105: a chosen value must have been accepted by a majority in a single ballot.
void DecreeJudge::judge_chosen(const Seats& seats, const Blob& value) {
  std::map<Ballot, std::size_t> votes;
  for (const auto& [id, acceptor] : decrees_[seats].acceptors) {
    for (const auto& [ballot, accepted] : acceptor.accepted) {
      votes[ballot] += accepted == value ? 1U : 0U;
    }
  }
  if (checks("L-105") &&
      std::ranges::none_of(votes, [&](const auto& each) { return each.second >= majority_of(seats); })) {
    violate("L-105", "a cluster counts as chosen, but no majority has accepted it in one ballot");
  }
}

}  // namespace quorate::sim
