#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "simulation/lab/consensus/ledger.hpp"

namespace quorate::lab::basic_paxos {

// What a server has on its disk, by the number of the decree.
using Disk = std::map<std::uint64_t, paxos::Durable>;

// Checks the invariants of L-109 on what servers send and store. It never influences a server.
class Checker {
 public:
  Checker(World& world, std::size_t accept_quorum) : world_(world), ledger_(world, accept_quorum) {}

  void sent(Id from, Id to, std::uint64_t decree, const paxos::Message& message);
  void stored(Id id, std::uint64_t decree, const paxos::Durable& before, const paxos::Durable& after);
  // Checks that the disk of a crashed server has every promise and acceptance that the server sent.
  void crashed(Id id, const Disk& disk);

  [[nodiscard]] Ledger& ledger() { return ledger_; }
  [[nodiscard]] const Ledger& ledger() const { return ledger_; }
  [[nodiscard]] static std::vector<Named> invariants();

 private:
  // The highest ballots that an acceptor has named in its answers.
  struct Answers {
    paxos::Ballot promised;
    paxos::Ballot accepted;
  };

  World& world_;
  Ledger ledger_;
  std::set<std::tuple<std::uint64_t, paxos::Ballot, Id>> prepares_;        // Decree, ballot and receiver.
  std::map<std::pair<std::uint64_t, paxos::Ballot>, std::string> values_;  // By decree and ballot.
  std::map<Id, std::map<std::uint64_t, Answers>> answers_;
};

}  // namespace quorate::lab::basic_paxos
