#include "simulation/sim/zookeeper/time_checker.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "replicated_log/node/state/clock_keeper.hpp"
#include "simulation/sim/zookeeper/replica_server.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t hour_ms = 3'600'000;
// A leader trusts its own clock if a majority of the clocks differ from it by no more than this.
constexpr std::int64_t believed_error_ms = node::clock_tolerance_ms / 2;
constexpr std::int64_t rounding_ms = 50;
constexpr std::int64_t reading_age_ms_max = 3 * node::ClockKeeper::reading_interval_ms;

bool has_one_voter(const replica::Replica& replica) {
  return std::ranges::count(replica.core().configuration().members, raft::MemberRole::voter, &raft::Member::role) == 1;
}

}  // namespace

TimeChecker::TimeChecker(const Surroundings& around, const std::vector<ReplicaServer*>& servers, Prng prng)
    : around_(around), servers_(servers), prng_(prng) {
  const std::uint64_t choice = prng_.below(4);
  bad_ = choice < 2 ? node_id(1 + prng_.below(around.knobs.servers)) : NodeId{};
  all_begin_behind_ = choice == 2;
}

void TimeChecker::add(ReplicaServer& server) {
  if (server.id() == bad_) {
    step_bad_clock();
  } else if (all_begin_behind_) {
    set_error(server, -hour_ms);
    around_.scheduler.after(prng_.between(1'000'000, 12'000'000), [this, &server] { set_error(server, 0); });
  }
}

void TimeChecker::step_bad_clock() {
  constexpr std::array<std::int64_t, 4> largest_ms{believed_error_ms, 10'000, hour_ms, 400'000 * hour_ms};
  if (is_over_) {
    return;
  }
  const std::int64_t bound_ms = largest_ms.at(prng_.below(largest_ms.size()));
  set_error(*servers_[raw(bad_) - 1], prng_.chance(1, 3) ? 0 : prng_.between(-bound_ms, bound_ms));
  around_.scheduler.after(prng_.between(100'000, 6'000'000), [this] { step_bad_clock(); });
}

void TimeChecker::set_error(ReplicaServer& server, std::int64_t error_ms) {
  server.clock().set_wall_error(error_ms);
  ++steps_;
  if (server.id() == bad_) {
    bad_error_ms_ = error_ms;
    bad_stepped_ = around_.scheduler.now();
  }
}

void TimeChecker::stop() {
  is_over_ = true;
  for (ReplicaServer* server : servers_) {
    server->clock().set_wall_error(0);
  }
  bad_error_ms_ = 0;
  bad_stepped_ = around_.scheduler.now();
}

bool TimeChecker::is_checking(RuleId rule) const {
  const bool is_struck = std::ranges::any_of(
      servers_, [](ReplicaServer* server) { return server->clock().has_drifted() || server->clock().has_jumped(); });
  return around_.judges.checks(rule, unless("sole-voter-clock", is_excused_), unless("clock-fault", is_struck));
}

// A sole voter has no other clock to compare with at startup, so it must trust its own. So must a leader that is
// leaving the cluster to that voter. If the clock was wrong at the time, this turns the checks off. A sole voter that
// is waiting for more voters gets no such excuse.
void TimeChecker::excuse_sole_voter(const replica::Replica& replica, MonoTime ticked) {
  const raft::Core& core = replica.core();
  if (!replica.node().clock().knows_time()) {
    unknowing_since_[core.self()] = ticked;
    return;
  }
  const auto unknowing = unknowing_since_.extract(core.self());
  if (!unknowing || !has_one_voter(replica) || !raft::is_voter(core.configuration(), bad_) ||
      replica.node().is_forming()) {
    return;
  }
  if (core.self() == bad_) {
    is_excused_ = is_excused_ || bad_error_ms_ != 0 || bad_stepped_ >= unknowing.mapped();
  } else if (core.role() == raft::Role::leader) {
    around_.judges.reaches("leaders that took the time of a sole voter whose clock was ahead",
                           !is_excused_ && bad_error_ms_ > 2 * node::clock_tolerance_ms);
    is_excused_ = is_excused_ || bad_error_ms_ != 0 || after_ms(bad_stepped_, reading_age_ms_max) >= ticked;
  }
}

void TimeChecker::after_turn(const replica::Replica& replica, MonoTime ticked) {
  const raft::Core& core = replica.core();
  excuse_sole_voter(replica, ticked);
  if (core.role() != raft::Role::leader) {
    return;
  }
  const WallTime true_time = Clock::true_time(ticked);
  appended_.try_emplace({core.term(), core.log().last().index}, true_time);
  const std::int64_t ahead_ms = raw(replica.node().clock().log_time()) - raw(true_time);
  const std::int64_t step_ms = ahead_ms + std::exchange(leader_behind_ms_, -ahead_ms);
  is_leader_alone_ = has_one_voter(replica);
  // A sole voter follows each small step of its clock, and several of them can add up to more than the tolerance.
  if (is_leader_alone_ && core.self() == bad_ && step_ms > rounding_ms && step_ms < node::clock_tolerance_ms &&
      ahead_ms > node::clock_tolerance_ms && ahead_ms <= bad_error_ms_ + rounding_ms) {
    around_.judges.reaches("small steps of a sole voter's clock that added up", !is_excused_);
    is_excused_ = true;
  }
}

void TimeChecker::committed(const raft::Entry& entry, const Written& written) {
  const auto batch = appended_.lower_bound({entry.term, entry.index});
  const bool is_seen = batch != appended_.end() && batch->first.first == entry.term;
  const WallTime true_time = is_seen ? batch->second : Clock::true_time(around_.scheduler.now());
  stamps_.push_back({.term = entry.term, .true_time = true_time, .behind_ms = raw(true_time) - raw(entry.time)});
  const Stamp& stamp = stamps_.back();
  // A timestamp may be ahead by the whole of clock_tolerance_ms, because a sole voter follows clock jumps of that size.
  if (entry.kind == raft::EntryKind::command && is_checking("R-721") &&
      -stamp.behind_ms > node::clock_tolerance_ms + rounding_ms) {
    around_.judges.violate("R-721", fmt::format("the time of entry {} is {} ms ahead of the true time",
                                                raw(entry.index), -stamp.behind_ms));
  }
  if (written.ended_ttl_ms == 0 || !is_checking("R-723")) {
    return;
  }
  ++checked_ttls_;
  const Stamp& changed = stamps_.at(static_cast<std::size_t>(raw(written.ended_mzxid)));
  // When a leader moves the log's time forward to correct it, the jump must not count towards TTLs. But jumps are not
  // persisted, so a later leader may not know of one, for example after all servers have restarted. A znode from an
  // earlier term may therefore be deleted early by up to `unheard_ms`.
  const std::int64_t unheard_ms =
      changed.term == entry.term ? 0 : std::max<std::int64_t>(changed.behind_ms, 0) + node::clock_tolerance_ms;
  const std::int64_t lived_ms = raw(true_time) - raw(changed.true_time);
  if (lived_ms + rounding_ms < written.ended_ttl_ms &&
      !around_.judges.excuses("R-723",
                              unless("unheard-skip", lived_ms + rounding_ms + unheard_ms >= written.ended_ttl_ms))) {
    around_.judges.violate("R-723", fmt::format("entry {} deletes a znode with a TTL of {} ms after {} ms",
                                                raw(entry.index), written.ended_ttl_ms, lived_ms));
  }
}

std::string TimeChecker::what_waits() const {
  return leader_behind_ms_ >= node::clock_tolerance_ms &&
                 !around_.judges.excuses("I-401", unless("sole-voter-clock", is_leader_alone_)) && is_checking("I-401")
             ? fmt::format("the leader's time is {} ms behind the true time, although all clocks are right",
                           leader_behind_ms_)
             : "";
}

}  // namespace quorate::sim
