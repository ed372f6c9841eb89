#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "replicated_log/paxos/decree.hpp"
#include "simulation/lab/framework/protocol.hpp"

namespace quorate::lab {

// "2.5" is the ballot with counter 2 of server 5; "none" is the ballot below all others.
[[nodiscard]] std::string ballot_text(const paxos::Ballot& ballot);

// The invariant checker of Basic Paxos and Multi-Paxos (L-109). It is told of every acceptance, so it knows that a
// value is chosen at the moment when that becomes true, before any server does.
class Ledger {
 public:
  // A value is chosen once `quorum` acceptors have accepted it in one ballot.
  Ledger(World& world, std::size_t quorum) : world_(world), quorum_(quorum) {}

  // Records that a value was requested. Only such values may be chosen.
  void requested(const std::string& value) { requested_.insert(value); }
  // Reporting an acceptance twice does no harm.
  void accepted(Id acceptor, std::uint64_t instance, const paxos::Ballot& ballot, const std::string& value);
  // Checks that the value which a server has learned is the chosen one.
  void learned(Id learner, std::uint64_t instance, const std::string& value);

  [[nodiscard]] std::optional<std::string> chosen(std::uint64_t instance) const;
  [[nodiscard]] std::uint64_t chosen_count() const { return chosen_count_; }

  // Returns the invariants that this class checks.
  [[nodiscard]] static std::vector<Named> invariants();

 private:
  struct Votes {
    std::string value;
    std::set<Id> acceptors;
  };
  struct Instance {
    std::map<paxos::Ballot, Votes> ballots;
    std::optional<paxos::Ballot> chosen;  // The lowest ballot that has a quorum.
  };

  void check_later_ballots(std::uint64_t number, const Instance& instance);

  World& world_;
  std::size_t quorum_;
  std::set<std::string> requested_;
  std::map<std::uint64_t, Instance> instances_;
  std::uint64_t chosen_count_ = 0;
};

}  // namespace quorate::lab
