#include "simulation/sim/routine/maintainer.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "simulation/sim/nemesis/strangers.hpp"
#include "support/base/generic/collect.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/common/high_counter.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t downtime_us_max = 3'000'000;

}  // namespace

// Returns a member without which the others have a quorum, or 0 if there is none.
NodeId Maintainer::draw_absentee() {
  for (const NodeId id : fleet_.in_some_order(layout_.members, prng_)) {
    if (!layout_.votes(id) || layout_.voters() > 2) {
      return id;
    }
  }
  return NodeId{};
}

MachineSet Maintainer::all_but(NodeId id) const {
  MachineSet others = layout_.members;
  if (id != NodeId{}) {
    others.erase(id);
  }
  return others;
}

// Stops all of the servers, and then starts them one by one, at the same moment or with pauses.
void Maintainer::restart_at_once(const MachineSet& servers, Move move) {
  for (const NodeId id : fleet_.in_some_order(servers, prng_)) {
    fleet_.stop(id, draw_stop(prng_));
    if (move == Move::to_new_disk) {
      fleet_.move_directory(id);
    } else if (move == Move::back) {
      fleet_.move_directory_back(id);
    }
  }
  fleet_.wait(prng_.between(0, downtime_us_max));
  const std::int64_t pause_us_max = prng_.chance(1, 2) ? downtime_us_max : 0;
  for (const NodeId id : fleet_.in_some_order(servers, prng_)) {
    fleet_.start(id);
    fleet_.wait(prng_.between(0, pause_us_max));
  }
}

// ---- Tasks that push counters to the limits that a very old cluster reaches.

// A server's lineage records at most 256 leaderships. This task changes the leader so often that the lineage overflows
// now or in a later task.
void Maintainer::grow_old() {
  const Surroundings& around = fleet_.around();
  const auto leaderships = static_cast<std::size_t>(prng_.between(250, 260));
  fleet_.wait_until(layout_.voters() > 1 ? 100 * around.knobs.timing.election_us : 0, [&] {
    if (Server* const leader = fleet_.leader(); leader != nullptr && leader->node().is_ready_leader()) {
      std::ignore = leader->transfer(NodeId{raw(leader->id()) % layout_.voters() + 1});
    }
    return around.judges.leaders() >= leaderships;
  });
  if (session_ != nullptr) {
    std::ignore = session_->call(wire::Opcode::create, create_body("/old", "", tree::CreateMode::persistent));
    exhaust_counter(INT32_MAX);
    exhaust_counter(tree::HighCounter::eleven_digits_from - 1);
    session_->demand("a write beside a used-up counter", wire::Opcode::set_data, set_data_body("/old", "", -1));
    fleet_.count("sequence counters at their limit");
  }
}

// Creates sequential znodes until their parent's counter would pass `end`. Each create may succeed or fail, as the
// model decides, but the cluster must go on.
void Maintainer::exhaust_counter(std::int64_t end) {
  constexpr std::int32_t numbers_left = 2;
  session_->demand("raising a sequence counter", wire::Opcode::raise_counter,
                   wire::encode_raise_counter("/old", end - numbers_left));
  for (std::int32_t count = 0; count < 2 * numbers_left; ++count) {
    std::ignore =
        session_->call(wire::Opcode::create, create_body("/old/n-", "", tree::CreateMode::persistent_sequential));
  }
}

// ---- Tasks that move data directories to new disks.

void Maintainer::move_disks() {
  const NodeId absent = prng_.chance(1, 4) ? draw_absentee() : NodeId{};
  const Fleet::Ids candidates = fleet_.in_some_order(all_but(absent), prng_);
  MachineSet moved;
  for (std::uint64_t count = 1 + prng_.below(candidates.size()); count > 0; --count) {
    moved.insert(candidates[count - 1]);
  }
  if (absent != NodeId{}) {
    move_beside(absent, moved);
  } else if (prng_.chance(1, 2)) {
    fleet_.count("moves of several directories at once", moved.size() > 1);
    restart_at_once(moved, Move::to_new_disk);
  } else {
    fleet_.count("moves of directories in turn");
    for (const NodeId id : fleet_.in_some_order(moved, prng_)) {
      MachineSet one;
      one.insert(id);
      restart_at_once(one, Move::to_new_disk);
      checker_.expect_service(layout_.members);
    }
  }
  if (prng_.chance(1, 3)) {
    move_back(moved);
  }
}

// the files get their old creation times back, and must still count as newer than those that they have left.
void Maintainer::move_back(const MachineSet& moved) {
  fleet_.count("moves of directories back over their old files");
  checker_.expect_service(layout_.members);
  restart_at_once(moved, Move::back);
  // The peers compare the creation times at each later start too.
  checker_.expect_service(layout_.members);
  restart_all();
}

// while a voter is down, servers with copied directories may withhold their votes if the other voters are not a
// quorum by themselves. Only then does the operator create the file `trust-copy`, and afterwards the cluster must
// serve.
void Maintainer::move_beside(NodeId absent, const MachineSet& moved) {
  constexpr std::int64_t patience_timeouts = 6;
  fleet_.count("moves of directories beside a dead member");
  fleet_.stop(absent, Fleet::Stop::power);
  checker_.expect_service(all_but(absent));
  restart_at_once(moved, Move::to_new_disk);
  const auto untouched = std::ranges::count_if(fleet_.ids_of(all_but(absent)),
                                               [&](NodeId id) { return layout_.votes(id) && !moved.contains(id); });
  const bool may_wait = layout_.votes(absent) && 2 * untouched <= layout_.voters();
  if (may_wait && !checker_.serves_within(patience_timeouts, all_but(absent))) {
    fleet_.count("copies that the operator had to vouch for");
    for (const NodeId id : fleet_.ids_of(moved)) {
      fleet_.stop(id, Fleet::Stop::clean);
      fleet_.trust_copy(id);
      fleet_.start(id);
    }
  }
  checker_.expect_service(all_but(absent));
  fleet_.start(absent);
}

// ---- Tasks that restart servers.

void Maintainer::restart_all() {
  if (prng_.chance(1, 2)) {
    fleet_.count("restarts of all members at once");
    return restart_at_once(layout_.members);
  }
  fleet_.count("rolling restarts");
  for (const NodeId id : fleet_.in_some_order(layout_.members, prng_)) {
    fleet_.restart(id, draw_stop(prng_));
    checker_.expect_service(layout_.members);
  }
}

// The leader dies. The other servers crash once the new leader's first entries are in their logs, but perhaps not yet
// in their journals.
void Maintainer::outage() {
  constexpr std::int64_t survival_us_max = 300'000;
  const Fleet::Stop how = prng_.chance(1, 2) ? Fleet::Stop::kill : Fleet::Stop::power;
  if (const Server* const leader = fleet_.leader(); leader != nullptr && layout_.voters() > 2) {
    const NodeId first = leader->id();
    fleet_.stop(first, how);
    checker_.expect_service(all_but(first));
    fleet_.wait(prng_.between(0, survival_us_max));
  }
  fleet_.count("outages soon after an election");
  for (const NodeId id : fleet_.ids_of(layout_.members)) {
    fleet_.stop(id, how);
  }
  restart_at_once(layout_.members);
}

void Maintainer::mistype() {
  const NodeId id = fleet_.in_some_order(layout_.members, prng_).front();
  raft::Timing timing = fleet_.around().knobs.timing;
  timing.election_us = 1000 * prng_.between(40, timing.election_us / 3000);
  timing.heartbeat_us = timing.election_us / 4000 * 1000;
  fleet_.count("election timeouts that were corrected");
  fleet_.write_timing(id, timing);
  fleet_.restart(id, draw_stop(prng_));
  fleet_.wait(prng_.between(0, downtime_us_max));
  fleet_.write_timing(id, std::nullopt);
  fleet_.restart(id, draw_stop(prng_));
}

// ---- Tasks that are harmless, but resemble a danger that a guard looks for.

// all members restart while a restore of their own backup runs on a spare machine, with their server lines.
void Maintainer::rehearse() {
  fleet_.count("restarts beside a rehearsal of a restore");
  const auto goes_on = std::make_shared<bool>(true);
  for (const NodeId id : fleet_.ids_of(layout_.members)) {
    greet_from_rehearsal(fleet_.around(), fleet_.at(id), [goes_on] { return *goes_on; });
  }
  restart_at_once(layout_.members);
  checker_.expect_service(layout_.members);
  *goes_on = false;
}

// members with little free space stop applying ahead of their disks, but go on serving without a restart.
void Maintainer::run_low() {
  fleet_.count("members with little free space");
  Fleet::Ids low = fleet_.in_some_order(layout_.members, prng_);
  low.resize(1 + prng_.below(low.size()));
  const auto starts = [&] { return vector_of(low, [this](NodeId id) { return fleet_.at(id).lives(); }); };
  const std::vector<std::uint64_t> before = starts();
  for (const NodeId id : low) {
    fleet_.at(id).leave_little_space();
  }
  fleet_.wait(2 * downtime_us_max);
  checker_.expect_service(layout_.members);
  if (Judges& judges = fleet_.around().judges; judges.checks("I-411") && starts() != before) {
    judges.violate("I-411", "a server restarts for lack of space, although its disk is not full");
  }
  for (const NodeId id : low) {
    fleet_.at(id).heal();
  }
}

// ---- The task that revokes a login while a member is down.

// A revocation must not wait for an absent member, even if the other members have restarted since they last heard it.
void Maintainer::revoke() {
  const NodeId absent = draw_absentee();
  if (absent == NodeId{}) {
    return;
  }
  fleet_.stop(absent, Fleet::Stop::power);
  if (prng_.chance(1, 2)) {
    restart_at_once(all_but(absent));
  }
  checker_.expect_service(all_but(absent));
  fleet_.wait(prng_.between(0, downtime_us_max));
  fleet_.count("revocations with a member away");
  const std::string login = "departed" + std::to_string(prng_.below(1000)) + ":hash";
  const tree::AccessRule rule{.kind = tree::AccessRule::Kind::revoked, .identity = {.scheme = "digest", .id = login}};
  session_->demand("a revocation with a member away", wire::Opcode::change_access,
                   wire::encode_access_change({.rule = rule}));
  fleet_.start(absent);
}

}  // namespace quorate::sim
