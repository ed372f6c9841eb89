// The wrong variants of Zab (L-311). Each replaces one rule of the correct election, leader or follower.

#include "lab/zab/follower.hpp"
#include "lab/zab/leader.hpp"
#include "lab/zab/server.hpp"

namespace quorate::lab::zab {
namespace {

class EpochBeforeHistory final : public Follower {
  using Follower::Follower;

  void store_synchronised_state() override {
    store_current_epoch();
    store_history([this] { acknowledge_leader(); });
  }
};

class AckBeforeDurable final : public Follower {
  using Follower::Follower;

  void store_synchronised_state() override {
    store_history();
    store_current_epoch();
    acknowledge_leader();
  }
  void on(const Proposal& proposal) override {
    peer_.append(proposal.transaction);
    send(Ack{.zxid = proposal.transaction.zxid});
  }
};

class IdFirst final : public Election {
  using Election::Election;

  [[nodiscard]] bool is_better(const Vote& vote, const Vote& than) const override {
    return std::pair(vote.leader, vote) > std::pair(than.leader, than);
  }
};

// Goes with IdFirst. A correct leader would notice the better history and step down, again and again.
class TrustsElection final : public Leader {
  using Leader::Leader;

  [[nodiscard]] bool is_ahead(const AckEpoch& /*ack*/) const override { return false; }
};

class Hearsay final : public Election {
  using Election::Election;

  [[nodiscard]] bool is_confirmed(Id /*leader*/) const override { return true; }
};

class ProposeEarly final : public Leader {
  using Leader::Leader;

  [[nodiscard]] bool takes_requests() const override { return phase_ != Phase::discovery; }
};

template <class Kind>
std::unique_ptr<Election> make_election(Id self, std::size_t quorum) {
  return std::make_unique<Kind>(self, quorum);
}
template <class Kind>
std::unique_ptr<Role> make_leader(Peer& peer) {
  return std::make_unique<Kind>(peer);
}
template <class Kind>
std::unique_ptr<Role> make_follower(Peer& peer, Id leader) {
  return std::make_unique<Kind>(peer, leader);
}

}  // namespace

std::vector<Named> variants() {
  return {{"epoch-before-history", "A follower stores the new currentEpoch before the history that goes with it."},
          {"ack-before-durable", "A follower acknowledges NEWLEADER and proposals before they are on disk."},
          {"id-first", "The highest server id wins the election, and the winner does not compare histories."},
          {"unconfirmed-leader", "A server accepts the leader that a quorum names, without that leader's own word."},
          {"propose-early", "A leader proposes before a quorum has acknowledged NEWLEADER."}};
}

Parts parts_of(std::string_view variant) {
  Parts parts{.election = make_election<Election>, .leader = make_leader<Leader>, .follower = make_follower<Follower>};
  if (variant == "epoch-before-history") {
    parts.follower = make_follower<EpochBeforeHistory>;
  } else if (variant == "ack-before-durable") {
    parts.follower = make_follower<AckBeforeDurable>;
  } else if (variant == "id-first") {
    parts.election = make_election<IdFirst>;
    parts.leader = make_leader<TrustsElection>;
  } else if (variant == "unconfirmed-leader") {
    parts.election = make_election<Hearsay>;
  } else if (variant == "propose-early") {
    parts.leader = make_leader<ProposeEarly>;
  }
  return parts;
}

}  // namespace quorate::lab::zab
