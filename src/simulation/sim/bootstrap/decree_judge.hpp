#pragma once

// DecreeJudge checks the bootstrap protocol against the rules of Basic Paxos (L-104 to L-106), using only the servers'
// disks and messages. Checking only the outcome would miss most bugs, because even a broken implementation rarely
// chooses two values. So it checks every step.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "replicated_log/paxos/founding_world.hpp"
#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {

class DecreeJudge : public CheckCounter {
 public:
  // `world` must outlive this object.
  explicit DecreeJudge(const paxos::FoundingWorld& world) : world_(world) {}

  // Checks one event. The caller must pass every event of the world, from the very first.
  void see(const paxos::FoundingEvent& event);
  [[nodiscard]] const std::optional<Violation>& violation() const { return violation_; }

 private:
  // Everything that one server has ever stored as an acceptor in one Paxos instance.
  struct Acceptor {
    paxos::Ballot promised;
    std::map<paxos::Ballot, Blob> accepted;
  };
  struct Decree {
    std::map<NodeId, Acceptor> acceptors;
    std::set<paxos::Ballot> prepared;  // The ballots for which a Prepare was sent.
    std::set<paxos::Ballot> proposed;  // The ballots for which an Accept was sent.
  };

  void store(NodeId server);
  void send(const paxos::Seats& seats, const paxos::Message& message);
  void judge_proposal(const paxos::Seats& seats, const paxos::Proposal& proposal);
  void judge_chosen(const paxos::Seats& seats, const Blob& value);
  void judge_answer(const std::set<paxos::Ballot>& asked, paxos::Ballot ballot);
  void violate(std::string rule, std::string words);

  const paxos::FoundingWorld& world_;
  std::map<paxos::Seats, Decree> decrees_;  // One per bootstrap attempt, keyed by its participants.
  // The clusters that were formed from backups. Their servers hold an election instead of running Paxos.
  std::set<paxos::ClusterId> restored_;
  std::optional<Violation> violation_;
};

}  // namespace quorate::sim
