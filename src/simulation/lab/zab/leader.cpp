#include "simulation/lab/zab/leader.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate::lab::zab {

void Leader::start() {
  learners_[peer_.id()].accepted_epoch = peer_.accepted_epoch;
  peer_.set_timer("limit", peer_.options.init_limit);
  peer_.set_timer("ping", peer_.options.heartbeat);
  advance();
}

void Leader::on_packet(Id from, const Packet& packet) {
  if (std::holds_alternative<FollowerInfo>(packet.message) &&
      std::exchange(last_channel_[from], packet.channel) != packet.channel) {
    learners_[from] = {};
    learners_[from].channel.id = packet.channel;
  }
  const auto found = learners_.find(from);
  if (found == learners_.end() || found->second.channel.id != packet.channel) {
    return;
  }
  const Peer::Arrival arrival = Peer::admit(found->second.channel, packet);
  if (arrival == Peer::Arrival::after_gap) {
    drop(from);
  } else if (arrival == Peer::Arrival::next) {
    found->second.silence = 0;
    std::visit([this, from](const auto& message) { this->on(from, message); }, packet.message);
  }
}

// Takes every step that has become possible. A learner that connects late goes through the same stages by itself.
void Leader::advance() {
  if (epoch_ == 0 && has_quorum([](const Learner&) { return true; })) {
    propose_epoch();
  }
  // Only a voter's first acknowledgement of an epoch counts, so at most one leader gets a quorum for that epoch.
  if (phase_ == Phase::discovery &&
      has_quorum([](const Learner& each) { return each.stage >= Stage::ack_epoch && each.is_first_ack; })) {
    begin_synchronisation();
  }
  if (phase_ == Phase::synchronisation &&
      has_quorum([](const Learner& each) { return each.stage >= Stage::ack_new_leader; })) {
    establish();
  }
  for (auto& [id, learner] : learners_) {
    if (id == peer_.id() || (!peer_.options.is_voter(id) && phase_ != Phase::broadcast)) {
      continue;
    }
    if (learner.stage == Stage::follower_info && epoch_ != 0) {
      learner.stage = Stage::new_epoch;
      send(id, NewEpoch{.epoch = epoch_});
    } else if (learner.stage == Stage::ack_epoch && phase_ != Phase::discovery) {
      synchronise(id, learner);
    } else if (learner.stage == Stage::ack_new_leader && phase_ == Phase::broadcast) {
      learner.stage = Stage::up_to_date;
      send(id, UpToDate{.committed = peer_.last_delivered()});
    }
  }
}

// The quorum must include the leader, and observers never count.
bool Leader::has_quorum(bool (*holds)(const Learner&)) const {
  const auto count = std::ranges::count_if(
      learners_, [&](const auto& each) { return peer_.options.is_voter(each.first) && holds(each.second); });
  return static_cast<std::size_t>(count) >= peer_.options.quorum() && holds(learners_.at(peer_.id()));
}

// ---- Phase 1, discovery (L-303)

void Leader::on(Id from, const FollowerInfo& info) {
  if (epoch_ != 0 && info.accepted_epoch > epoch_) {
    leave(fmt::format("{} has accepted the later epoch {}", server_name(from), info.accepted_epoch));
    return;
  }
  learners_[from].accepted_epoch = info.accepted_epoch;
  advance();
}

// Step l.1.1: propose an epoch above all that the quorum has accepted. A failed attempt leaves its epoch unused.
void Leader::propose_epoch() {
  for (const auto& [id, learner] : learners_) {
    epoch_ = std::max(epoch_, learner.accepted_epoch + 1);
  }
  peer_.say("Discovery: {} proposes epoch {}.", server_name(peer_.id()), epoch_);
  peer_.accepted_epoch = epoch_;
  peer_.store([epoch = epoch_](Disk& disk) { disk.accepted_epoch = epoch; },
              [this] {
                learners_[peer_.id()].stage = Stage::ack_epoch;
                advance();
              });
}

bool Leader::is_ahead(const AckEpoch& ack) const {
  return std::pair(ack.current_epoch, ack.last) > std::pair(peer_.current_epoch, last_zxid(peer_.history));
}

// Step l.1.2. In the paper, the leader fetches the quorum's best history. In ZooKeeper, it steps down unless it has it.
void Leader::on(Id from, const AckEpoch& ack) {
  if (phase_ == Phase::discovery && is_ahead(ack)) {
    leave(fmt::format("{} has a more recent history", server_name(from)));
    return;
  }
  Learner& learner = learners_[from];
  learner.stage = Stage::ack_epoch;
  learner.is_first_ack = ack.is_first;
  learner.last = ack.last;
  advance();
}

// ---- Phase 2, synchronisation (L-304)

void Leader::begin_synchronisation() {
  phase_ = Phase::synchronisation;
  peer_.current_epoch = epoch_;
  peer_.store([epoch = epoch_](Disk& disk) { disk.current_epoch = epoch; },
              [this, last = last_zxid(peer_.history)] { on(peer_.id(), AckNewLeader{.last = last}); });
}

// Step l.2.1, and l.3.3 for a late follower. From here on the learner gets every proposal and commit, so that it misses
// nothing between this history and the next message (L-306).
void Leader::synchronise(Id id, Learner& learner) {
  const History& history = peer_.history;
  const auto part = [&](std::size_t from, std::size_t to) {
    return History(history.begin() + static_cast<std::ptrdiff_t>(from),
                   history.begin() + static_cast<std::ptrdiff_t>(to));
  };
  const std::size_t end = peer_.options.is_voter(id) ? history.size() : peer_.delivered;
  std::size_t shared = std::min(peer_.count_up_to(learner.last), end);
  const Zxid last_shared = shared == 0 ? Zxid{} : history[shared - 1].zxid;
  Words steps;
  if (shared + peer_.options.diff_limit < peer_.delivered) {
    shared = peer_.delivered;
    steps.push_back("SNAP up to " + peer_.last_delivered().text());
    send(id, Snap{.state = part(0, shared)});
  } else if (last_shared != learner.last) {
    steps.push_back("TRUNC to " + last_shared.text());
    send(id, Trunc{.last = last_shared});
  }
  if (shared < end || steps.empty()) {
    steps.push_back(shared < end ? "DIFF up to " + history[end - 1].zxid.text() : "an empty DIFF");
    do {
      const std::size_t to = std::min(end, shared + peer_.options.batch);
      send(id, Diff{.transactions = part(std::exchange(shared, to), to)});
    } while (shared < end);
  }
  peer_.say("Synchronisation: {} sends {} {}, then NEWLEADER.", server_name(peer_.id()), server_name(id),
            join(steps, 0, " and "));
  learner.stage = Stage::new_leader;
  send(id, NewLeader{.epoch = epoch_});
}

void Leader::on(Id from, const AckNewLeader& ack) {
  learners_[from].stage = Stage::ack_new_leader;
  learners_[from].last = ack.last;
  advance();
  commit();
}

// Step l.2.2. The leader's whole history is now committed, including what no earlier leader committed (L-305).
void Leader::establish() {
  phase_ = Phase::broadcast;
  peer_.deliver(Zxid{.epoch = epoch_, .counter = 0});
  peer_.say("Broadcast: {} is the established leader of epoch {}; its history is committed up to {}.",
            server_name(peer_.id()), epoch_, peer_.last_delivered().text());
}

// ---- Phase 3, broadcast (L-306)

// Step l.3.1: give the request the next zxid, and propose it.
void Leader::submit(const Request& request) {
  const Zxid last = std::max(last_zxid(peer_.history), Zxid{.epoch = epoch_, .counter = 0});
  if (last.counter >= peer_.options.counter_max) {
    leave("the zxid counter is used up");  // L-308.
    return;
  }
  const Transaction transaction{
      .zxid = {.epoch = epoch_, .counter = last.counter + 1}, .value = request.value, .request = request.id};
  if (peer_.options.is_detailed) {
    peer_.say("{} proposes {} as {}.", server_name(peer_.id()), transaction.value, transaction.zxid.text());
  }
  peer_.append(transaction, [this, zxid = transaction.zxid] { on(peer_.id(), Ack{.zxid = zxid}); });
  for (const auto& [id, learner] : learners_) {
    if (learner.stage >= Stage::new_leader && peer_.options.is_voter(id)) {
      send(id, Proposal{.transaction = transaction});
    }
  }
}

void Leader::on(Id from, const Ack& ack) {
  learners_[from].last = ack.zxid;
  commit();
}

// Step l.3.2: transactions commit in the order of their zxids.
void Leader::commit() {
  while (phase_ == Phase::broadcast && peer_.delivered < peer_.history.size()) {
    const Transaction& next = peer_.history[peer_.delivered];
    const auto acks = std::ranges::count_if(learners_, [&](const auto& each) {
      return peer_.options.is_voter(each.first) && each.second.stage >= Stage::ack_new_leader &&
             each.second.last >= next.zxid;
    });
    if (static_cast<std::size_t>(acks) < peer_.options.quorum()) {
      return;
    }
    if (peer_.options.is_detailed) {
      peer_.say("{} has a quorum of ACKs for {} and sends COMMIT.", server_name(peer_.id()), next.zxid.text());
    }
    peer_.deliver(next.zxid);
    for (const auto& [id, learner] : learners_) {
      if (learner.stage >= Stage::new_leader) {
        send(id, peer_.options.is_voter(id) ? Message(Commit{.zxid = next.zxid}) : Inform{.transaction = next});
      }
    }
  }
}

// ---- Channels and timeouts (L-307)

void Leader::on_timer(std::string_view name) {
  if (name == "limit") {
    if (phase_ != Phase::broadcast) {
      leave("no quorum has synchronised with it");
    }
    return;
  }
  std::vector<Id> silent;
  for (auto& [id, learner] : learners_) {
    const bool is_serving = learner.stage == Stage::up_to_date;
    learner.silence += id == peer_.id() ? 0 : peer_.options.heartbeat;
    if (learner.silence > (is_serving ? peer_.options.sync_limit : peer_.options.init_limit)) {
      silent.push_back(id);
    } else if (is_serving) {
      send(id, Ping{});
    }
  }
  for (const Id id : silent) {
    drop(id);
  }
  if (phase_ == Phase::broadcast &&
      !has_quorum([](const Learner& each) { return each.stage >= Stage::ack_new_leader; })) {
    leave("it has lost its quorum");
  }
  peer_.set_timer("ping", peer_.options.heartbeat);
}

void Leader::drop(Id id) {
  send(id, Close{});
  learners_.erase(id);
}

void Leader::close_channels() {
  for (const auto& [id, learner] : learners_) {
    send(id, Close{});
  }
}

void Leader::send(Id to, Message message) {
  if (to != peer_.id()) {
    peer_.send(to, learners_.at(to).channel, std::move(message));
  }
}

}  // namespace quorate::lab::zab
