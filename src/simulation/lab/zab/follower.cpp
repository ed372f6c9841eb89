#include "simulation/lab/zab/follower.hpp"

#include <algorithm>

namespace quorate::lab::zab {

void Follower::on_packet(Id from, const Packet& packet) {
  if (from != leader_ || packet.channel != channel_.id) {
    return;  // L-307: a follower follows one leader at a time.
  }
  const Peer::Arrival arrival =
      std::holds_alternative<Close>(packet.message) ? Peer::Arrival::next : admit(channel_, packet);
  if (arrival == Peer::Arrival::after_gap) {
    leave(fmt::format("a message from {} was lost, which closes the channel", server_name(leader_)));
  } else if (arrival == Peer::Arrival::next) {
    std::visit([this](const auto& message) { this->on(message); }, packet.message);
    peer_.set_timer("limit", phase_ == Phase::broadcast ? peer_.options.sync_limit : peer_.options.init_limit);
  }
}

void Follower::on_timer(std::string_view /*name*/) {
  leave(fmt::format("{} is silent", server_name(leader_)));
}

void Follower::on(const Close& /*close*/) {
  leave(fmt::format("{} closed the channel", server_name(leader_)));
}

// ---- Phase 1, discovery (L-303)

// Step f.1.1: send the last accepted epoch to the prospective leader.
void Follower::start() {
  channel_.id = peer_.random().next_u64();
  send(FollowerInfo{.accepted_epoch = peer_.accepted_epoch});
  peer_.set_timer("limit", peer_.options.init_limit);
}

// Step f.1.2: a promise to follow no leader of an earlier epoch.
void Follower::on(const NewEpoch& offer) {
  if (offer.epoch < peer_.accepted_epoch) {
    leave(fmt::format("{} offers epoch {}, but it has accepted {}", server_name(leader_), offer.epoch,
                      peer_.accepted_epoch));
    return;
  }
  const AckEpoch ack{.current_epoch = peer_.current_epoch,
                     .last = last_zxid(peer_.history),
                     .is_first = offer.epoch > peer_.accepted_epoch};
  peer_.accepted_epoch = offer.epoch;
  peer_.store([offer](Disk& disk) { disk.accepted_epoch = offer.epoch; },
              [this, ack] {
                phase_ = Phase::synchronisation;
                staged_ = peer_.history;
                send(ack);
              });
}

// ---- Phase 2, synchronisation (L-304)

void Follower::on(const Trunc& trunc) {
  std::erase_if(staged_, [&](const Transaction& each) { return each.zxid > trunc.last; });
}

void Follower::on(const Diff& diff) {
  staged_.insert(staged_.end(), diff.transactions.begin(), diff.transactions.end());
}

// Step f.2.1: adopt the leader's epoch and history.
void Follower::on(const NewLeader& announcement) {
  peer_.history = std::move(staged_);
  // Only a wrong variant truncates transactions that were delivered.
  peer_.delivered = std::min(peer_.delivered, peer_.history.size());
  peer_.current_epoch = announcement.epoch;
  synchronised_ = last_zxid(peer_.history);
  store_synchronised_state();
}

// The paper stores both atomically. With two writes, the history must come first. Elections compare currentEpoch first,
// so a server that had the new epoch without its history could win although it lacks committed transactions.
void Follower::store_synchronised_state() {
  store_history();
  store_current_epoch([this] { acknowledge_leader(); });
}

void Follower::store_history(std::function<void()> then) {
  peer_.store([history = peer_.history](Disk& disk) { disk.history = history; }, std::move(then));
}

void Follower::store_current_epoch(std::function<void()> then) {
  peer_.store([epoch = peer_.current_epoch](Disk& disk) { disk.current_epoch = epoch; }, std::move(then));
}

void Follower::acknowledge_leader() {
  send(AckNewLeader{.last = synchronised_});
}

// Step f.2.2: deliver the synchronised history.
void Follower::on(const UpToDate& up_to_date) {
  phase_ = Phase::broadcast;
  peer_.deliver(up_to_date.committed);
  if (peer_.options.is_detailed) {
    peer_.say("Broadcast: {} is up to date and serves clients.", server_name(peer_.id()));
  }
}

// ---- Phase 3, broadcast (L-306)

// Step f.3.1: log the proposal, and then acknowledge it.
void Follower::on(const Proposal& proposal) {
  peer_.append(proposal.transaction, [this, zxid = proposal.transaction.zxid] {
    if (peer_.options.is_detailed) {
      peer_.say("{} has logged {} and sends ACK.", server_name(peer_.id()), zxid.text());
    }
    send(Ack{.zxid = zxid});
  });
}

// Step f.3.2: deliver the committed transaction.
void Follower::on(const Commit& commit) {
  peer_.deliver(commit.zxid);
}

void Follower::on(const Inform& inform) {
  peer_.append(inform.transaction);
  peer_.deliver(inform.transaction.zxid);
}

}  // namespace quorate::lab::zab
