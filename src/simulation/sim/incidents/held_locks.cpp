#include "simulation/sim/incidents/held_locks.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "zookeeper/replica/common/lock_hold.hpp"

namespace quorate::sim::incidents {

namespace {

constexpr std::int64_t holder_timeout_ms = 40'000;  // What a Client asks for.

// The holder creates this znode after its lock. Data that has it has therefore not lost the lock's entry.
std::string receipt_of(const std::string& lock) {
  return lock + "-taken";
}

}  // namespace

bool HeldLocks::take() {
  Machine* const machine = site_.find_serving();
  if (machine == nullptr) {
    return false;
  }
  Lock& lock = locks_.emplace_back(Lock{.holder = Client(site_),
                                        .path = fmt::format("/lock-{}", locks_.size() + 1),
                                        .cluster = machine->member()->cluster(),
                                        .asked = site_.scheduler.now()});
  return lock.holder.connect(*machine) && lock.holder.create(lock.path, tree::CreateMode::ephemeral) &&
         lock.holder.create(receipt_of(lock.path), tree::CreateMode::persistent);
}

void HeldLocks::watch() {
  for (const Machine& machine : site_.machines) {
    if (machine.member() != nullptr && machine.member()->replica().core().leader() != NodeId{}) {
      last_without_leader_.try_emplace(machine.member()->cluster(), last_look_);
    }
    for (Lock& lock : locks_) {
      if (machine.takes_clients()) {
        watch_lock(lock, *machine.member());
      }
    }
  }
  last_look_ = site_.scheduler.now();
}

void HeldLocks::watch_lock(Lock& lock, const MemberProcess& member) {
  const tree::Tree& tree = member.replica().tree();
  if (!tree.find(receipt_of(lock.path)) || !site_.judges.checks("R-432")) {
    return;
  }
  if (const auto znode = tree.find(lock.path); znode && znode->stat.ephemeral_owner == raw(lock.holder.session())) {
    lock.seen_in.insert(member.cluster());
    return;
  }
  // A cluster that never had the lock may come from data in which the session had expired.
  const MonoTime heard = lock.seen_in.contains(member.cluster())
                             ? std::max(lock.asked, last_without_leader_[member.cluster()])
                             : lock.asked;
  if (const std::int64_t early_us = elapsed_us(site_.scheduler.now(), after_ms(heard, holder_timeout_ms));
      early_us > 0) {
    site_.judges.violate("R-432", fmt::format("{} is free, although its holder may work for another {} ms (R-439)",
                                              lock.path, early_us / 1000));
  }
}

void HeldLocks::judge(Machine& machine, bool has_lost_writes) {
  const std::uint64_t cluster = machine.member()->cluster();
  for (Lock& lock : locks_) {
    if ((has_lost_writes || cluster != lock.cluster) && lock.holder.connect(machine)) {
      site_.judges.violate("R-432",
                           fmt::format("session {:x} and its lock outlive a loss", raw(lock.holder.session())));
    }
  }
  if (inherited() > 0 && site_.prng.chance(1, 4)) {
    hand_over();
  }
}

void HeldLocks::hand_over() {
  constexpr std::int64_t wait_ms_max = 70'000;  // A lock that only a journal has shown stays for 60 s, like a hold.
  const auto are_free = [this] {
    const Machine* const machine = site_.find_serving();
    return machine != nullptr && machine->member()->replica().tree().ephemeral_count() == 0 &&
           replica::find_lock_hold(machine->member()->replica().tree()) == nullptr;
  };
  Client second(site_);
  const bool has_passed_on = site_.run(wait_ms_max, are_free) && second.connect(*site_.find_serving()) &&
                             std::ranges::all_of(locks_, [&second](const Lock& lock) {
                               return second.create(lock.path, tree::CreateMode::ephemeral).has_value();
                             });
  if (!has_passed_on && !site_.judges.violation()) {
    site_.judges.violate("R-432", "a lock does not pass on after its holder's timeout (R-439)");
  }
}

std::size_t HeldLocks::inherited() const {
  return static_cast<std::size_t>(std::ranges::count_if(
      locks_, [](const Lock& lock) { return lock.seen_in.size() > lock.seen_in.count(lock.cluster); }));
}

}  // namespace quorate::sim::incidents
