#include "simulation/sim/liveness/liveness_trial.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/raft/describe.hpp"

namespace quorate::sim {
namespace {

// The core has this many election timeouts for a write, and `catch_up_us` for a lagging server to load the state.
constexpr std::int64_t write_timeouts_max = 30;
constexpr std::int64_t catch_up_us = 10'000'000;
constexpr std::int64_t poll_us = 50'000;

bool always() {
  return true;
}

}  // namespace

LivenessTrial::LivenessTrial(const Surroundings& around, const Servers& servers, Nemesis& nemesis, Workload& workload,
                             Prng prng, Step step)
    : around_(around),
      servers_(servers),
      nemesis_(nemesis),
      workload_(workload),
      prng_(prng),
      step_(std::move(step)),
      faults_(around, servers, nemesis, Prng(prng_.next_u64())) {}

void LivenessTrial::run() {
  const Knobs& knobs = around_.knobs;
  nemesis_.heal();  // No time passes before the lasting faults begin, unless a change of the members is staged.
  const bool stages_change =
      (knobs.spares > 0 || knobs.has_groups) && knobs.scenario != Scenario::files && prng_.chance(1, 2);
  if (stages_change) {
    begin_change();
  }
  if (prng_.chance(stages_change ? 3 : 1, 4)) {
    cut_power();
  }
  const std::optional<MachineSet> core = draw_core();
  if (!core || around_.judges.violation()) {
    return;
  }
  core_ = *core;
  drained_ = around_.network.empty_at();
  note_core();
  faults_.begin(core_);
  // The first write may succeed before the others have noticed the faults, so a second write follows later.
  Outcome outcome = await_writes(served_.front());
  if (outcome == Outcome::served) {
    run_while(2 * knobs.timing.election_us, always);
    outcome = await_writes(served_.back());
  }
  tried_ = outcome == Outcome::not_due ? Tried{} : tried_;
  faults_.end();
}

void LivenessTrial::run_while(std::int64_t limit_us, const std::function<bool()>& condition) {
  const MonoTime end = after_us(around_.scheduler.now(), limit_us);
  while (condition() && step_(end)) {
  }
}

// Starts a change of the quorums, and returns just after the leader has logged its joint configuration. Random faults
// rarely end at that moment.
void LivenessTrial::begin_change() {
  const std::int64_t election_us = around_.knobs.timing.election_us;
  bool has_begun = false;
  for (int tries = 0; tries < 10 && !has_begun; ++tries) {
    run_while(election_us / 2, always);
    has_begun = nemesis_.change_quorums(prng_.next_u64());
  }
  run_while(has_begun ? 5 * election_us : 0, [this] {
    const Server* const leading = nemesis_.leader();
    return leading != nullptr && leading->core().change() && !raft::is_joint(leading->core().configuration());
  });
  run_while(prng_.chance(1, 2) ? 0 : prng_.between(0, 3 * around_.knobs.flush_max_us), always);
}

// A server that has just started is more careful with its vote than one that has been running.
void LivenessTrial::cut_power() {
  const Server* const spared = prng_.chance(2, 3) ? nemesis_.leader() : nullptr;
  const std::int64_t for_us = prng_.between(0, 2 * around_.knobs.timing.election_us);
  for (const auto& server : servers_) {
    if (server.get() != spared && prng_.chance(7, 8)) {
      nemesis_.take_down(*server, true, for_us);
    }
  }
}

// Chooses a core of sound servers, with few more than a quorum needs. Returns nothing if even all sound servers
// together cannot elect a leader and commit.
std::optional<MachineSet> LivenessTrial::draw_core() {
  MachineSet core;
  std::vector<NodeId> order;
  for (const auto& server : servers_) {
    if (Yardstick::is_sound(*server) && nemesis_.is_in_service(*server)) {
      core.insert(server->id());
      order.insert(order.begin() + static_cast<std::ptrdiff_t>(prng_.below(order.size() + 1)), server->id());
    }
  }
  if (!yardstick_.can_go_on(core)) {
    return std::nullopt;
  }
  for (const NodeId id : order) {
    const bool is_all = core.size() == servers_.size();
    core.erase(id);
    if (!yardstick_.can_go_on(core) || (!is_all && prng_.chance(1, 4))) {
      core.insert(id);
    }
  }
  return core;
}

// Servers outside the core may still help to change the members, after which the core may no longer be a quorum.
LivenessTrial::Outcome LivenessTrial::await_writes(MachineSet& served) {
  const std::int64_t election_us = around_.knobs.timing.election_us;
  const std::int64_t bound_us = write_timeouts_max * election_us + catch_up_us;
  MonoTime healed = around_.scheduler.now();
  MonoTime next_attempt{};
  while (!around_.judges.violation() && !is_served(served)) {
    const MonoTime now = around_.scheduler.now();
    healed = is_core_healed() ? healed : now;
    if (!yardstick_.can_go_on(core_)) {
      return Outcome::not_due;
    }
    if (elapsed_us(healed, now) > bound_us) {
      accuse(served, bound_us);
    }
    if (now >= next_attempt) {
      next_attempt = after_us(now, election_us / 2);
      for (const auto& server : servers_) {
        if (const NodeId id = server->id(); core_.contains(id) && !served.contains(id)) {
          workload_.try_write(id, [&served, id] { served.insert(id); });
        }
      }
    }
    run_while(poll_us, always);
  }
  around_.judges.checks("I-407");
  return around_.judges.violation() ? Outcome::failed : Outcome::served;
}

// Returns whether the pauses, stalled flushes and delayed messages from the phase with faults are over.
bool LivenessTrial::is_core_healed() const {
  const auto is_held_up = [this](const auto& server) {
    return core_.contains(server->id()) && server->is_up() && (server->is_paused() || server->waits_for_disk());
  };
  return around_.scheduler.now() >= drained_ && std::ranges::none_of(servers_, is_held_up);
}

bool LivenessTrial::is_served(const MachineSet& served) const {
  return served.size() > 0 && std::ranges::none_of(servers_, [&](const auto& server) {
           return core_.contains(server->id()) && !served.contains(server->id()) && yardstick_.is_owed_writes(*server);
         });
}

void LivenessTrial::accuse(const MachineSet& served, std::int64_t bound_us) {
  std::string words =
      fmt::format("a quorum is healthy, but not all of it takes a write within {} ms:", bound_us / 1000);
  for (const auto& server : servers_) {
    const NodeId id = server->id();
    const char* const part = !core_.contains(id) ? "stays faulty" : served.contains(id) ? "takes writes" : "takes none";
    words += fmt::format("\n  server {} {}: ", raw(id), part);
    words += server->is_serving()
                 ? raft::describe(server->core()) + ", members " + raft::describe(server->core().configuration())
                 : "it is down";
  }
  around_.judges.violate("I-407", words);
}

void LivenessTrial::note_core() {
  const auto open = around_.judges.open_configurations(servers_.front()->founding());
  const auto observes = [this](const raft::Member& member) {
    return member.role != raft::MemberRole::voter && core_.contains(member.id);
  };
  const Server* const leading = nemesis_.leader();
  tried_ = {.core = true,
            .observer = std::ranges::any_of(open.front()->members, observes),
            .groups = raft::has_groups(*open.front()),
            .open_change = open.size() > 1 || raft::is_joint(*open.front()),
            .leader_outside = leading != nullptr && !core_.contains(leading->id())};
}

void LivenessTrial::add_to(Report& report) const {
  const auto count = [&report](const char* goal, bool is_reached) { report.goals[goal] += is_reached ? 1U : 0U; };
  count("quorums that went on alone", tried_.core);
  count("quorums that went on alone, with an observer", tried_.observer);
  count("quorums that went on alone, with groups", tried_.groups);
  count("quorums that went on alone, during a change of the members", tried_.open_change);
  count("quorums that went on alone, without their leader", tried_.leader_outside);
  count("quorums that went on alone, beside a rehearsal", tried_.core && faults_.has_rehearsal());
  count("quorums that went on alone, with little free space", tried_.core && faults_.has_little_space());
}

}  // namespace quorate::sim
