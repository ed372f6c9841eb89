// The wrong variants of Zab (L-311). Each replaces one rule of the correct election, leader or follower.

#include <algorithm>

#include "simulation/lab/zab/follower.hpp"
#include "simulation/lab/zab/leader.hpp"
#include "simulation/lab/zab/server.hpp"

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

// The leader for the IdFirst variant. A correct leader would notice a follower's better history, and keep stepping
// down.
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

class SharedBuffer final : public Leader {
  using Leader::Leader;

  void submit(const Request& request) override {
    const bool is_busy = peer_.delivered < peer_.history.size();
    Leader::submit(
        Request{.id = request.id, .is_read = false, .value = is_busy ? peer_.history.back().value : request.value});
  }
};

class IgnoreGaps final : public Follower {
  using Follower::Follower;

  [[nodiscard]] Peer::Arrival admit(Channel& channel, const Packet& packet) override {
    if (phase_ == Phase::broadcast) {
      channel.received = std::max(channel.received, packet.sequence - 1);
    }
    return Follower::admit(channel, packet);
  }
};

template <class Base>
class NoAcceptedEpoch final : public Base {
  using Base::Base;

  void start() override {
    this->peer_.accepted_epoch = this->peer_.current_epoch;
    Base::start();
  }
};

class NoTimeout final : public Follower {
  using Follower::Follower;

  void on_timer(std::string_view /*name*/) override {}
};

class ReplyEarly final : public Leader {
  using Leader::Leader;

  void submit(const Request& request) override {
    Leader::submit(request);
    peer_.world().reply(peer_.id(), request.id, true, "");
  }
};

class ReadUncommitted final : public Follower {
  using Follower::Follower;

  [[nodiscard]] std::size_t readable() const override { return peer_.history.size(); }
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
          {"propose-early", "A leader proposes before a quorum has acknowledged NEWLEADER."},
          {"shared-buffer", "A proposal that follows an uncommitted one carries that one's value."},
          {"ignore-gaps", "A follower goes on after a message of its channel was lost."},
          {"no-accepted-epoch",
           "A server remembers only the epoch that it has synchronised with, not the one it accepted."},
          {"no-timeout", "A follower waits for ever for a leader that is silent."},
          {"reply-early", "The leader acknowledges a write as soon as it has proposed it."},
          {"read-uncommitted", "A follower answers reads from the last proposal that it has logged."}};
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
  } else if (variant == "shared-buffer") {
    parts.leader = make_leader<SharedBuffer>;
  } else if (variant == "ignore-gaps") {
    parts.follower = make_follower<IgnoreGaps>;
  } else if (variant == "no-accepted-epoch") {
    parts.leader = make_leader<NoAcceptedEpoch<Leader>>;
    parts.follower = make_follower<NoAcceptedEpoch<Follower>>;
  } else if (variant == "no-timeout") {
    parts.follower = make_follower<NoTimeout>;
  } else if (variant == "reply-early") {
    parts.leader = make_leader<ReplyEarly>;
  } else if (variant == "read-uncommitted") {
    parts.follower = make_follower<ReadUncommitted>;
  }
  return parts;
}

}  // namespace quorate::lab::zab
