#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "simulation/lab/zab/server.hpp"

namespace quorate::lab::zab {

// Checks the properties of section III of the paper (L-309) by comparing every server with one canonical history: the
// transactions in the order in which they were first delivered anywhere. It never influences a server.
class Checker {
 public:
  Checker(World& world, const Options& options, const std::vector<Disk>& disks)
      : world_(world), options_(options), disks_(disks), seen_(disks.size()) {}

  void requested(const Request& request) { requested_[request.id] = request.value; }
  void notified(const Server& server, Id from, const Notification& notification);
  // Call this whenever a server is built from its disk.
  void booted(Id id);
  // Call this after each step of a server.
  void check(const Server& server);

  [[nodiscard]] const History& committed() const { return committed_; }
  [[nodiscard]] std::vector<unsigned> established_epochs() const;
  [[nodiscard]] static std::vector<Named> invariants();

 private:
  // What the checker last saw of a server.
  struct Seen {
    std::uint64_t roles_ended = 0;
    Phase phase = Phase::election;
    std::size_t delivered = 0;
    Epoch durable_epoch = 0;
    std::map<Id, std::set<Id>> voters;  // The voters for each candidate in its current election.
    std::set<Id> confirmed;             // The servers that have notified it that they lead.
  };

  void check_election(const Server& server, Seen& seen);
  void check_new_leader(const Server& server);
  void check_proposal(const Server& server);
  void check_primary_order(Id id, Zxid previous, Zxid zxid);
  void check_first_delivery(Id id, const Transaction& transaction);
  void check_durable_epoch(Id id);

  World& world_;
  const Options& options_;
  const std::vector<Disk>& disks_;
  std::vector<Seen> seen_;
  std::map<std::uint64_t, std::string> requested_;
  std::map<Epoch, Zxid> initial_;  // The end of the history with which each epoch's leader began synchronisation.
  std::set<Epoch> established_;
  std::map<Epoch, Zxid> proposed_;  // The last proposal of each epoch.
  History committed_;
};

}  // namespace quorate::lab::zab
