// Membership changes that a fault interrupts (F-502), or that are requested too early in a term.

#include <algorithm>
#include <utility>

#include "simulation/sim/checkers/majority.hpp"
#include "simulation/sim/nemesis/nemesis.hpp"
#include "simulation/sim/plan/quorum_scenarios.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t patience_us = 5'000'000;  // How long an Ambush waits to be triggered.
constexpr std::int64_t insist_us = 500;          // The interval between two requests for a change.
constexpr std::size_t voters_left = 3;

// Returns a minimal majority of the new voters, always with the leader. Joining voters are preferred to old ones.
std::vector<NodeId> new_side(const raft::Configuration& newest, NodeId leader) {
  std::vector<NodeId> side;
  for (const raft::Member& member : newest.members) {
    if (member.role == raft::MemberRole::voter) {
      side.push_back(member.id);
    }
  }
  const std::size_t majority = side.size() / 2 + 1;
  std::ranges::sort(side, {}, [&](NodeId id) {
    const int rank = id == leader ? 0 : std::ranges::contains(newest.outgoing, id) ? 2 : 1;
    return std::pair(rank, id);
  });
  side.resize(majority);
  if (!std::ranges::contains(side, leader)) {
    side.push_back(leader);
  }
  return side;
}

}  // namespace

// Draws a change that replaces as many members as possible, so that the new majority need not overlap the old one. It
// keeps the leader and adds all available servers. Other members stay only to reach a size of `voters_left`.
std::vector<raft::Member> Nemesis::draw_exchange(const Server& leading, std::uint64_t seed) const {
  const raft::Configuration& now = leading.core().configuration();
  std::vector<raft::Member> target;
  std::vector<raft::Member> others;
  for (const auto& server : servers_) {
    const raft::Member* member = raft::find_member(now, server->id());
    if (member != nullptr) {
      (server->id() == leading.id() ? target : others).push_back(*member);
    } else if ((server->is_serving() || server->is_bootstrapping()) && !was_removed(now, *server)) {
      target.push_back(server->as_member(raft::MemberRole::voter));
    }
  }
  Prng choice(seed);
  while (target.size() < voters_left && !others.empty()) {
    const auto next = others.begin() + static_cast<std::ptrdiff_t>(choice.below(others.size()));
    target.push_back(*next);
    others.erase(next);
  }
  std::ranges::sort(target, {}, &raft::Member::id);
  return target;
}

std::vector<raft::Member> Nemesis::draw_change(const Server& leading, std::uint64_t seed) const {
  return seed % 2 == 0 ? draw_exchange(leading, seed) : draw_members(leading, seed);
}

// Returns whether the leader takes the change. In a run with groups, the new voters also get new groups and weights.
bool Nemesis::request_change(Server& leading, std::vector<raft::Member> target, std::uint64_t seed) {
  if (!around_.knobs.has_groups) {
    return leading.change_members(std::move(target)).has_value();
  }
  Prng choice(seed);
  raft::Configuration wanted{.members = std::move(target)};
  wanted.groups = draw_groups(raft::incoming_quorums(wanted).voters, choice);
  const auto keeps_its_data = [this](NodeId id) { return !find(id)->is_in_doubt(); };
  return !leading.node().is_forming() &&
         !around_.judges.spares("change-after-loss", !holds_for_quorum(wanted, keeps_its_data)) &&
         leading.change_members(wanted.members, relocated_, wanted.groups).has_value();
}

bool Nemesis::change_quorums(std::uint64_t seed) {
  Server* from = who_changes_members();
  if (from == nullptr || !is_settled(from->core())) {
    return false;
  }
  const bool has_spares = around_.knobs.spares > 0;
  return request_change(*from, has_spares ? draw_exchange(*from, seed) : from->core().configuration().members, seed);
}

bool Nemesis::strike_amid_change(const Fault& fault) {
  Server* from = who_changes_members();
  if (from == nullptr) {
    return false;
  }
  const auto seed = static_cast<std::uint64_t>(fault.amount);
  ambush_ = Ambush{.fault = fault, .steps = seed % 3, .until = after_us(around_.scheduler.now(), patience_us)};
  return request_change(*from, draw_change(*from, seed), seed) || workload_.changes_members();
}

// Called when a leader has appended a configuration that no other server has received yet. Triggers a pending Ambush.
void Nemesis::lie_in_wait(NodeId leader) {
  if (!ambush_ || ambush_->until < around_.scheduler.now()) {
    return;
  }
  if (ambush_->steps > 0) {
    --ambush_->steps;
    return;
  }
  around_.scheduler.after(0, [this, fault = std::exchange(ambush_, std::nullopt)->fault, leader] {
    Server& leading = *find(leader);
    if (!is_healed_ && leading.is_serving()) {
      spring(fault, leading);
    }
  });
}

void Nemesis::spring(const Fault& fault, Server& leading) {
  const NodeId id = leading.id();
  const NodeId confidant = neighbour(id, 1);
  const std::vector<NodeId> side = new_side(leading.core().configuration(), id);
  around_.trace.event(id, "amid", "a change of the members");
  switch (fault.amount / 6 % 4) {
    case 0:  // Isolate the leader, so that only it has the new configuration.
      (void)cut_for(fault, [id](NodeId from, NodeId to) { return (from == id) != (to == id); });
      break;
    case 1:  // Let the new configuration reach only one follower.
      (void)cut_for(fault, [id, confidant](NodeId from, NodeId to) {
        return (from == id) != (to == id) && from != confidant && to != confidant;
      });
      break;
    case 2:  // Kill the leader after it has sent the new configuration.
      down(leading, false, fault.for_us);
      break;
    default:  // Cut a majority of the new voters, with the leader, off from the rest.
      (void)cut_for(fault, [side](NodeId from, NodeId to) {
        return std::ranges::contains(side, from) != std::ranges::contains(side, to);
      });
      break;
  }
}

// Repeats a request for a membership change until a leader accepts it, as an impatient operator would.
void Nemesis::insist(std::uint64_t seed, MonoTime end) {
  Server* from = who_changes_members();
  const bool is_taken = from != nullptr && request_change(*from, draw_change(*from, seed), seed);
  if (!is_taken && around_.scheduler.now() < end) {
    until(insist_us, [this, seed, end] { insist(seed, end); });
  }
}

}  // namespace quorate::sim
