// The actions of operators: changing the membership, restarting servers, replacing disks and healing all faults.

#include <algorithm>

#include "simulation/sim/checkers/majority.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/nemesis/clone_greeter.hpp"
#include "simulation/sim/nemesis/nemesis.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t supervision_us = 200'000;
// If the configuration lists a removed server's id again, the server is wiped after this many checks on average.
constexpr std::uint64_t awaited_looks = 10;

}  // namespace

bool Nemesis::let_operators(const Fault& fault, Server& server) {
  switch (fault.kind) {
    case Fault::Kind::members:
      return strike_members(fault);
    case Fault::Kind::regroup: {
      Server* from = who_changes_members();
      return from != nullptr && is_settled(from->core()) &&
             request_change(*from, from->core().configuration().members, static_cast<std::uint64_t>(fault.amount));
    }
    case Fault::Kind::rivals:
      return strike_rivals(fault);
    case Fault::Kind::amid_change:
      return strike_amid_change(fault);
    case Fault::Kind::insist:
      insist(static_cast<std::uint64_t>(fault.amount), after_us(around_.scheduler.now(), fault.for_us));
      return true;
    case Fault::Kind::lose_joiner:
      return lose_joiner(fault);
    case Fault::Kind::copy:
      return exchange_directories(fault, server);
    case Fault::Kind::put_back:
      return put_back(fault, server);
    case Fault::Kind::clone:
      for (const auto& member : servers_) {
        greet_from_unlisted_copy(around_, *member, server.id(), after_us(around_.scheduler.now(), fault.for_us));
      }
      return CloneGreeter::start(around_, servers_, server, static_cast<CloneGreeter::Kind>(fault.amount),
                                 fault.for_us);
    case Fault::Kind::twin:
      twins_[server.id()] =
          std::make_unique<Stranger>(around_, Stranger::Kind::twin, server, server.all_server_lines());
      until(fault.for_us, [this, id = server.id()] { twins_.erase(id); });
      return true;
    case Fault::Kind::edit_files:
      return edit_files(fault);
    case Fault::Kind::roll_empty:
      return roll_empty(1, fault.for_us);
    case Fault::Kind::relocate:
      if (relocated_.contains(server.id())) {
        return false;
      }
      relocated_.insert(server.id());
      relocate(server);
      return true;
    case Fault::Kind::transfer: {
      Server* from = leader();
      return from != nullptr && (fault.amount == 0 || server.id() != from->id()) &&
             from->transfer(server.id() == from->id() ? neighbour(from->id(), 1) : server.id()).has_value();
    }
    case Fault::Kind::snapshot: {
      const bool may_write = server.is_serving() && !server.is_paused();
      if (may_write) {
        server.take_snapshot();
      }
      return may_write;
    }
    default:
      fail("the fault is not an operator's action");
  }
}

bool Nemesis::edit_files(const Fault& fault) {
  const Server* leading = who_changes_members();
  return leading != nullptr && is_settled(leading->core()) && is_followed(*leading) &&
         supervisor_.edit(leading->core().configuration(), static_cast<std::uint64_t>(fault.amount), fault.for_us);
}

// Simulates a rolling update of pods without persistent volumes, by wiping one machine after another from `id` on. The
// update stops at the first disk whose loss the cluster could not survive.
bool Nemesis::roll_empty(std::uint32_t id, std::int64_t pace_us) {
  while (id <= servers_.size() && !supervisor_.is_listed(NodeId{id})) {
    ++id;
  }
  if (id > servers_.size() || !lose_some(Fault{.kind = Fault::Kind::wipe}, *servers_[id - 1], std::nullopt)) {
    return false;
  }
  until(pace_us, [this, id, pace_us] { (void)roll_empty(id + 1, pace_us); });
  return true;
}

// Requests a reconfig that changes the server's address, and moves the server once the change is committed. The other
// servers' configuration files are not updated.
void Nemesis::relocate(Server& server) {
  if (Server* leading = leader(); leading != nullptr && is_settled(leading->core())) {
    const raft::Configuration& committed = leading->core().configuration();
    const raft::Member* member = raft::find_member(committed, server.id());
    if (member != nullptr && member->address == place_of(member->id, member->role, true)) {
      supervisor_.move(server);
      return keep_relocated();
    }
    if (!is_healed_ && !leading->node().is_forming()) {  // A cluster that is still forming accepts no reconfig.
      (void)leading->change_members(committed.members, relocated_);
    }
  }
  around_.scheduler.after(supervision_us, [this, &server] { relocate(server); });
}

// A leader that has restarted takes back a reconfig of all addresses if no member has moved yet. It may do so
// just as the first member stops for its move. The operator then repeats the reconfig.
void Nemesis::keep_relocated() {
  if (around_.judges.is_retired()) {
    return;
  }
  if (Server* leading = leader(); leading != nullptr && is_settled(leading->core())) {
    const std::vector<raft::Member>& members = leading->core().configuration().members;
    const auto is_taken_back = [this](const raft::Member& member) {
      return relocated_.contains(member.id) && member.address == place_of(member.id, member.role, false);
    };
    if (around_.judges.reaches("reconfigs of all addresses that were taken back during a move",
                               std::ranges::all_of(members, is_taken_back))) {
      (void)leading->change_members(members, relocated_);
    }
  }
  around_.scheduler.after(supervision_us, [this] { keep_relocated(); });
}

// Returns whether the new voters would keep a healthy quorum after losing one more server. That is needed because the
// leader may still promote a joining server that has just lost its disk.
bool Nemesis::may_join_lost(const raft::Core& leading) const {
  const auto& change = leading.change();
  const raft::Configuration wanted =
      change ? raft::Configuration{.members = change->target, .groups = change->groups} : leading.configuration();
  return std::ranges::all_of(wanted.members, [&](const raft::Member& lost) {
    return holds_for_incoming(wanted, [&](NodeId id) {
      const Server* server = find(id);
      return id != lost.id && server != nullptr && server->is_serving() && !server->is_in_doubt() &&
             server->incarnation() == raft::find_member(wanted, id)->incarnation_high;
    });
  });
}

// Wipes the disk of a member that does not vote yet. That is safe, because no quorum has counted on it.
bool Nemesis::lose_joiner(const Fault& fault) {
  const Server* leading = leader();
  if (leading == nullptr ||
      around_.judges.spares("needed-joiner",
                            !is_followed(*leading) || !may_join_lost(leading->core()) || workload_.changes_members())) {
    return false;
  }
  const raft::Core& core = leading->core();
  const raft::Configuration& committed = core.configuration_at(core.commit_index()).configuration;
  for (const auto& server : servers_) {
    const raft::Member* member = raft::find_member(core.configuration(), server->id());
    const bool has_voice =
        raft::is_voter(core.configuration(), server->id()) || raft::is_voter(committed, server->id());
    if (member != nullptr && member->incarnation_high == server->incarnation() && !has_voice) {
      down(*server, false, fault.for_us);
      server->wipe();
      disk_lost_ = around_.scheduler.now();
      return true;
    }
  }
  return false;
}

// F-706: starts a server with another server's data directory, and checks that it refuses to run.
bool Nemesis::exchange_directories(const Fault& fault, Server& server) {
  const Server* other = find(neighbour(server.id(), 1));
  if (other == nullptr || other == &server || !other->is_serving() || other->is_in_doubt() || server.is_out() ||
      is_occupied(server)) {
    return false;
  }
  down(server, false, fault.for_us);
  if (around_.judges.checks("F-706") && server.serves_from(*other)) {
    around_.judges.violate("F-706", "a server runs with another one's directory");
  }
  return true;
}

// F-706: restores a server from an older copy of its directory. The server loses votes and entries, so this is done
// only if the cluster could survive the loss of that disk (docs/recovery.md).
bool Nemesis::put_back(const Fault& fault, Server& server) {
  if (!guard_.may_lose(server)) {
    return false;
  }
  down(server, false, fault.for_us);
  return server.put_back_copy();
}

// Returns the leader, or null if a disk was lost so recently that the leader may not know of it.
Server* Nemesis::who_changes_members() const {
  const MonoTime known = after_us(disk_lost_, 2 * around_.knobs.timing.election_us);
  return around_.judges.spares("change-after-loss", raw(disk_lost_) != 0 && around_.scheduler.now() < known) ? nullptr
                                                                                                             : leader();
}

bool Nemesis::strike_members(const Fault& fault) {
  Server* from = who_changes_members();
  const auto seed = static_cast<std::uint64_t>(fault.amount);
  return from != nullptr && request_change(*from, draw_members(*from, seed), seed);
}

// F-506: requests a second membership change while one is in progress. Every server must refuse it.
bool Nemesis::strike_rivals(const Fault& fault) {
  if (!strike_members(fault)) {
    return false;
  }
  const Server* first = leader();
  if (first == nullptr || first->core().role() != raft::Role::leader || !first->core().change()) {
    return false;
  }
  const std::vector<raft::Member> wanted = draw_members(*first, static_cast<std::uint64_t>(fault.amount) + 1);
  for (const auto& server : servers_) {
    const bool may_take_it =
        server->is_serving() && server.get() != first && server->core().role() == raft::Role::leader;
    if (around_.judges.checks("F-506", unless("second-leader", may_take_it)) && server->change_members(wanted)) {
      around_.judges.violate("F-506", "two membership changes are accepted at once");
    }
  }
  return true;
}

// Draws a new membership, in which each machine may be added, removed, promoted or demoted.
std::vector<raft::Member> Nemesis::draw_members(const Server& leading, std::uint64_t seed) const {
  std::vector<raft::Member> target = leading.core().configuration().members;
  Prng choice(seed);
  const std::uint64_t rarity = 2 + choice.below(4);
  for (const auto& server : servers_) {
    if (!choice.chance(1, rarity)) {
      continue;
    }
    const auto at = std::ranges::find(target, server->id(), &raft::Member::id);
    if (at == target.end()) {
      target.push_back(server->as_member(choice.chance(1, 4) ? raft::MemberRole::learner : raft::MemberRole::voter));
    } else if (raft::is_awaited(*at)) {
      *at = server->as_member(raft::MemberRole::voter);
    } else if (at->role == raft::MemberRole::learner) {
      at->role = raft::MemberRole::voter;
    } else if (choice.chance(1, 3)) {
      at->role = raft::MemberRole::learner;
    } else {
      target.erase(at);
    }
  }
  std::ranges::sort(target, {}, &raft::Member::id);
  // A running server with damaged files may lose its data at its next start. Such servers must remain a minority of the
  // voters (F-004).
  std::size_t voters = 0;
  std::size_t doomed = 0;
  for (const raft::Member& member : target) {
    const Server* server = find(member.id);
    voters += member.role == raft::MemberRole::voter ? 1U : 0U;
    doomed += member.role == raft::MemberRole::voter && server != nullptr && server->is_in_doubt() ? 1U : 0U;
  }
  return around_.judges.spares("change-after-loss", doomed > 0 && 2 * doomed >= voters)
             ? leading.core().configuration().members
             : target;
}

// Periodically restarts stopped servers, and wipes those that cannot start or were removed.
void Nemesis::supervise() {
  if (around_.judges.is_retired()) {
    return;
  }
  watch_repairs();
  for (const auto& server : servers_) {
    if (!is_in_service(*server) || (left_off_ && left_off_->contains(server->id()))) {
      continue;
    }
    if (server->needs_operator() && servers_.size() > 1 && !has_relapsed_) {
      down(*server, false, start_us);
      server->wipe();
    }
    if (!server->is_up() && !server->is_bootstrapping() && !server->is_out() &&
        around_.scheduler.now() >= down_until_[raw(server->id()) - 1]) {
      server->start();
    }
  }
  clear_removed();
  around_.scheduler.after(supervision_us, [this] { supervise(); });
}

bool Nemesis::was_removed(const raft::Configuration& now, const Server& server) {
  return std::ranges::any_of(now.removed, [&server](const raft::RemovedMember& removed) {
    return removed.id == server.id() && removed.incarnation_high == server.incarnation();
  });
}

// Wipes the disks of removed servers. The members then admit an empty server without an operator's help.
void Nemesis::clear_removed() {
  const Server* from = leader();
  if (is_at_rest_ || left_off_ || around_.knobs.scenario == Scenario::files || from == nullptr ||
      !is_settled(from->core())) {
    return;
  }
  const raft::Configuration& now = from->core().configuration();
  for (const auto& server : servers_) {
    const raft::Member* member = raft::find_member(now, server->id());
    const bool is_gone = was_removed(now, *server);
    const bool is_awaited = member != nullptr && raft::is_awaited(*member);
    const bool is_another = member != nullptr && member->incarnation_high != server->incarnation();  // F-702.
    // F-504: a removed server may be left running for a long time. It is wiped sooner if its id is a member again.
    const std::uint64_t looks = is_awaited || is_another ? awaited_looks : around_.knobs.removed_looks;
    if ((member == nullptr || is_awaited || is_another) && is_gone && prng_.chance(1, looks) && !server->is_paused()) {
      // A removed machine can rejoin only with an empty disk.
      down(*server, false, start_us);
      server->wipe();
      return;
    }
  }
}

void Nemesis::heal() {
  is_healed_ = true;
  left_off_.reset();
  passing_.end();
  twins_.clear();
  other_cluster_.reset();
  supervisor_.finish();
  around_.network.mend_all();
  around_.network.weather() = Weather{};
  for (const auto& server : servers_) {
    around_.network.set_lag(server->id(), 0);
    around_.network.set_pace(server->id(), 0);
    server->heal();
    if (server->is_hung()) {
      end_hang(*server);
    }
    down_until_[raw(server->id()) - 1] = MonoTime{};
  }
}

}  // namespace quorate::sim
