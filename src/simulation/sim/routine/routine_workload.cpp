#include "simulation/sim/routine/routine_workload.hpp"

#include <algorithm>

#include "replicated_log/formats/entry/configuration.hpp"
#include "simulation/sim/routine/maintainer.hpp"
#include "simulation/sim/routine/resizer.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {

std::unique_ptr<Server> RoutineWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                     std::uint64_t seed) {
  constexpr std::uint64_t first_removed_id = 1000;
  for (std::uint64_t count = founding.removed.size(); count < plan_.knobs.earlier_removals; ++count) {
    founding.removed.push_back({.id = NodeId{first_removed_id + count}, .incarnation_high = 1, .incarnation_low = 1});
  }
  std::unique_ptr<Server> server = program_->make_server(id, founding, is_founder, seed);
  fleet_.add(*server);
  if (auto* const replica = dynamic_cast<ReplicaServer*>(server.get())) {
    replicas_.push_back(replica);
  }
  return server;
}

void RoutineWorkload::operate(const std::function<void(std::int64_t)>& run_for) {
  const Surroundings& around = fleet_.around();
  list_goals();
  fleet_.begin(run_for);
  if (!replicas_.empty()) {
    session_.emplace(fleet_, replicas_, fork(plan_.seed, 413));
  }
  checker_.expect_health();
  for (const Fault& task : plan_.faults) {
    if (task.at_us < plan_.safety_us && !fleet_.has_failed()) {
      fleet_.wait(std::max<std::int64_t>(0, elapsed_us(around.scheduler.now(), MonoTime{task.at_us})));
      around.trace.event(NodeId{}, "fault", describe(task));
      carry_out(task);
      checker_.expect_health();
    }
  }
  count_age();
  if (session_) {
    session_->demand("the operator's last request", wire::Opcode::sync, path_body("/"));
    session_->close();
  }
}

void RoutineWorkload::carry_out(const Fault& task) {
  Prng prng(static_cast<std::uint64_t>(task.amount));
  OperatorSession* const session = session_ ? &*session_ : nullptr;
  Maintainer maintainer(fleet_, checker_, session, prng);
  switch (task.kind) {
    case Fault::Kind::grow_old:
      return maintainer.grow_old();
    case Fault::Kind::move_disks:
      return maintainer.move_disks();
    case Fault::Kind::restart_all:
      return maintainer.restart_all();
    case Fault::Kind::outage:
      return maintainer.outage();
    case Fault::Kind::mistype:
      return maintainer.mistype();
    case Fault::Kind::revoke:
      return maintainer.revoke();
    case Fault::Kind::rehearse:
      return maintainer.rehearse();
    case Fault::Kind::run_low:
      return maintainer.run_low();
    case Fault::Kind::resize:
      return Resizer(fleet_, checker_, session, prng).resize();
    case Fault::Kind::rehost:
      return Resizer(fleet_, checker_, session, prng).rehost();
    default:
      fail("the fault is not a routine task");
  }
}

// Lists the coverage goals of this profile, because a campaign can only report a goal as missed if some run has listed
// that goal.
void RoutineWorkload::list_goals() {
  for (const char* const goal :
       {"moves of directories in turn", "moves of several directories at once",
        "moves of directories beside a dead member", "copies that the operator had to vouch for", "rolling restarts",
        "restarts of all members at once", "outages soon after an election", "election timeouts that were corrected",
        "changes of the members by restarts", "changes of the members by reloaded lines",
        "changes of the members by reconfig", "changes of the members with a forgotten file",
        "moves to new hosts by restarts", "moves of directories back over their old files",
        "restarts beside a rehearsal of a restore", "members with little free space"}) {
    fleet_.count(goal, false);
  }
  if (!replicas_.empty()) {
    fleet_.count("sequence counters at their limit", false);
  }
  if (plan_.program == ProgramKind::replica || plan_.program == ProgramKind::recipes) {
    fleet_.count("revocations with a member away", false);
  }
}

void RoutineWorkload::count_age() {
  const auto was_removed = [this](NodeId id) { return fleet_.at(id).lives() > 0 && !fleet_.is_on(id); };
  const auto removals = static_cast<std::size_t>(std::ranges::count_if(fleet_.all(), was_removed));
  fleet_.count("clusters with more removed members than a configuration holds",
               plan_.knobs.earlier_removals + removals > formats::removed_members_max);
  fleet_.count("clusters with more leaderships than a lineage holds",
               fleet_.around().judges.leaders() > formats::leaderships_max);
}

void RoutineWorkload::add_to(Report& report) const {
  program_->add_to(report);
  for (const auto& [goal, times] : fleet_.goals()) {
    report.goals[goal] += times;
  }
}

}  // namespace quorate::sim
