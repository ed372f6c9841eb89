#include "simulation/lab/zab/checker.hpp"

#include <algorithm>

namespace quorate::lab::zab {

std::vector<Named> Checker::invariants() {
  return {
      {"integrity", "A delivered transaction was proposed by the leader of its epoch, with a client's value."},
      {"total-order", "Of the sequences that two servers deliver, one is a prefix of the other (agreement)."},
      {"primary-order", "Epochs are delivered in order, and each epoch's transactions in order and without gaps."},
      {"primary-integrity", "A leader proposes only after a quorum has its history and it has delivered all of it."},
      {"one-leader-per-epoch", "At most one leader begins synchronisation in an epoch."},
      {"committed-survives", "A new leader's history holds every transaction that was delivered in earlier epochs."},
      {"committed-is-durable", "A transaction is on the disks of a quorum before it is delivered."},
      {"epoch-has-history", "A server stores a currentEpoch only when that epoch's initial history is on its disk."},
      {"leader-confirmed", "An election ends with a quorum of votes, or with the leader's own word that it leads."}};
}

std::vector<unsigned> Checker::established_epochs() const {
  return {established_.begin(), established_.end()};
}

void Checker::booted(Id id) {
  seen_[id - 1] = Seen{};
  seen_[id - 1].durable_epoch = disks_[id - 1].current_epoch;
}

void Checker::notified(const Server& server, Id from, const Notification& notification) {
  Seen& seen = seen_[server.id() - 1];
  if (server.state() != State::looking || !options_.is_voter(from)) {
    return;
  }
  if (notification.state == State::leading) {
    seen.confirmed.insert(from);
  }
  if (notification.state == State::looking || notification.round == server.election().round()) {
    seen.voters[notification.vote.leader].insert(from);
  }
}

void Checker::check(const Server& server) {
  const Id id = server.id();
  Seen& seen = seen_[id - 1];
  if (std::exchange(seen.roles_ended, server.roles_ended()) != server.roles_ended()) {
    seen.phase = Phase::election;
  }
  const Phase before = std::exchange(seen.phase, server.phase());
  if (before == Phase::election && seen.phase != Phase::election) {
    check_election(server, seen);
  }
  if (server.state() == State::leading && seen.phase >= Phase::synchronisation) {
    if (before < Phase::synchronisation) {
      check_new_leader(server);
    }
    if (before != Phase::broadcast && seen.phase == Phase::broadcast) {
      established_.insert(server.current_epoch);
    }
    check_proposal(server);
  }
  for (; seen.delivered < server.delivered; ++seen.delivered) {
    const Transaction& transaction = server.history[seen.delivered];
    check_primary_order(id, seen.delivered == 0 ? Zxid{} : server.history[seen.delivered - 1].zxid, transaction.zxid);
    if (seen.delivered == committed_.size()) {
      check_first_delivery(id, transaction);
      committed_.push_back(transaction);
    } else if (const Transaction& other = committed_[seen.delivered]; other != transaction) {
      world_.violate("total-order", fmt::format("{} delivers {} ({}) at position {}, where {} ({}) was delivered",
                                                server_name(id), transaction.zxid.text(), transaction.value,
                                                seen.delivered + 1, other.zxid.text(), other.value));
    }
  }
  check_durable_epoch(id);
}

void Checker::check_election(const Server& server, Seen& seen) {
  const Id leader = server.election().vote().leader;
  if (!seen.confirmed.contains(leader) && seen.voters[leader].size() + 1 < options_.quorum()) {
    world_.violate("leader-confirmed", fmt::format("{} takes {} as its leader only because others still follow it",
                                                   server_name(server.id()), server_name(leader)));
  }
  seen.voters.clear();
  seen.confirmed.clear();
}

void Checker::check_new_leader(const Server& server) {
  const Epoch epoch = server.current_epoch;
  if (!initial_.emplace(epoch, last_zxid(server.history)).second) {
    world_.violate("one-leader-per-epoch",
                   fmt::format("{} is the second leader of epoch {}", server_name(server.id()), epoch));
  }
  // A leader that a later epoch has overtaken can never be established, so it may lack what that epoch committed.
  if (!established_.empty() && *established_.rbegin() > epoch) {
    return;
  }
  const auto missing = std::ranges::mismatch(committed_, server.history).in1;
  if (missing != committed_.end()) {
    world_.violate("committed-survives",
                   fmt::format("{} leads epoch {} without the committed transaction {} ({})", server_name(server.id()),
                               epoch, missing->zxid.text(), missing->value));
  }
}

void Checker::check_proposal(const Server& server) {
  const Zxid last = last_zxid(server.history);
  if (last.epoch != server.current_epoch || std::exchange(proposed_[last.epoch], last) == last) {
    return;
  }
  const auto synchronised = std::count_if(disks_.begin(), disks_.begin() + options_.voters,
                                          [&](const Disk& disk) { return disk.current_epoch >= last.epoch; });
  if (static_cast<std::size_t>(synchronised) < options_.quorum() || server.last_delivered() < initial_[last.epoch]) {
    world_.violate("primary-integrity", fmt::format("{} proposes {} before the history of earlier epochs is committed",
                                                    server_name(server.id()), last.text()));
  }
}

void Checker::check_primary_order(Id id, Zxid previous, Zxid zxid) {
  if (zxid.epoch < previous.epoch || zxid.counter != (zxid.epoch == previous.epoch ? previous.counter + 1 : 1)) {
    world_.violate("primary-order",
                   fmt::format("{} delivers {} after {}", server_name(id), zxid.text(), previous.text()));
  }
}

void Checker::check_first_delivery(Id id, const Transaction& transaction) {
  const Zxid zxid = transaction.zxid;
  const auto request = requested_.find(transaction.request);
  if (zxid > proposed_[zxid.epoch] || request == requested_.end() || request->second != transaction.value) {
    world_.violate("integrity", fmt::format("{} delivers {}, which nobody proposed", server_name(id), zxid.text()));
  }
  const std::size_t position = committed_.size();
  const auto copies = std::count_if(disks_.begin(), disks_.begin() + options_.voters, [&](const Disk& disk) {
    return position < disk.history.size() && disk.history[position] == transaction;
  });
  if (static_cast<std::size_t>(copies) < options_.quorum()) {
    world_.violate("committed-is-durable", fmt::format("{} delivers {}, which is on {} of {} disks", server_name(id),
                                                       zxid.text(), copies, options_.voters));
  }
}

void Checker::check_durable_epoch(Id id) {
  const Disk& disk = disks_[id - 1];
  if (std::exchange(seen_[id - 1].durable_epoch, disk.current_epoch) == disk.current_epoch) {
    return;
  }
  const Zxid needed = initial_[disk.current_epoch];
  if (needed != Zxid{} && !std::ranges::binary_search(disk.history, needed, {}, &Transaction::zxid)) {
    world_.violate("epoch-has-history", fmt::format("{} has stored currentEpoch {}, but not transaction {}",
                                                    server_name(id), disk.current_epoch, needed.text()));
  }
}

}  // namespace quorate::lab::zab
