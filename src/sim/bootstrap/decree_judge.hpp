#pragma once

// The founders' decrees as Basic Paxos wants them (L-104 to L-106), by their disks and messages alone. Two values are
// chosen only by the rarest of chances, however broken the rules are that forbid it: so each step has to be right.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "paxos/founding_world.hpp"
#include "sim/checkers/judges.hpp"

namespace quorate::sim {

class DecreeJudge : public CheckCounter {
 public:
  // Keeps the reference.
  explicit DecreeJudge(const paxos::FoundingWorld& world) : world_(world) {}

  // Everything that happens there, from the beginning on.
  void see(const paxos::FoundingEvent& event);
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }

 private:
  // What one server's disk has ever held of a decree.
  struct Acceptor {
    paxos::Ballot promised;
    std::map<paxos::Ballot, Blob> accepted;
  };
  struct Decree {
    std::map<NodeId, Acceptor> acceptors;
    std::set<paxos::Ballot> prepared;  // Asked for by their proposers,
    std::set<paxos::Ballot> proposed;  // with a value.
  };

  void store(NodeId server);
  void send(const paxos::Seats& seats, const paxos::Message& message);
  void judge_proposal(const paxos::Seats& seats, const paxos::Proposal& proposal);
  void judge_chosen(const paxos::Seats& seats, const Blob& value);
  void judge_answer(const std::set<paxos::Ballot>& asked, paxos::Ballot ballot);
  void violate(std::string rule, std::string words);

  const paxos::FoundingWorld& world_;
  std::map<paxos::Seats, Decree> decrees_;  // By their foundings.
  std::set<paxos::ClusterId> restored_;     // Created by an election, not by a decree.
  std::optional<Violation> violation_;
};

}  // namespace quorate::sim
