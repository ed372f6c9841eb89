#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "simulation/lab/zab/messages.hpp"

namespace quorate::lab::zab {

// Phase 0: ZooKeeper's fast leader election, as one server sees it (L-302). It finds a server that a quorum believes to
// have the best history, so that discovery need not move any history to the leader. The virtual functions are the rules
// that the wrong variants break.
class Election {
 public:
  // Which rule a notification fell under, and what the server must do.
  enum class Rule {
    higher_round,  // This server adopted the round and dropped its collected votes. Notify all voters.
    lower_round,   // The vote was ignored: answer the sender.
    better_vote,   // This server changed its vote. Notify all voters.
    worse_vote,    // Answer the sender.
    same_vote,
    report,  // The sender has left the election and names its leader.
  };

  Election(Id self, std::size_t quorum) : self_(self), quorum_(quorum) {}
  virtual ~Election() = default;

  // Starts the next round with a vote for this server.
  void begin(Epoch current_epoch, Zxid last);
  // Takes a voter's notification.
  Rule receive(Id from, const Notification& notification);
  // Returns whether a quorum votes for the same candidate as this server in this round.
  [[nodiscard]] bool has_quorum() const;
  // If the reports show an active leader, adopts it as the result and returns true.
  bool join_active_leader();

  [[nodiscard]] const Vote& vote() const { return vote_; }
  [[nodiscard]] std::uint64_t round() const { return round_; }

 protected:
  // Epoch first, then zxid; the server id only breaks ties.
  [[nodiscard]] virtual bool is_better(const Vote& vote, const Vote& than) const { return vote > than; }
  // Followers go on naming a leader for a while after it has died, so the leader itself must say that it leads.
  [[nodiscard]] virtual bool is_confirmed(Id leader) const;

 private:
  Id self_;
  std::size_t quorum_;
  std::uint64_t round_ = 0;
  Vote own_;
  Vote vote_;
  std::map<Id, Vote> votes_;            // The other servers' votes in this round.
  std::map<Id, Notification> reports_;  // The notifications from servers that are following or leading.
};

}  // namespace quorate::lab::zab
