// Selects the workload for `quorate sim --program`. This code is kept out of world.cpp, so that quorate::rsm can use
// World without linking these workloads.

#include <memory>
#include <utility>

#include "simulation/sim/access/access_workload.hpp"
#include "simulation/sim/bootstrap/founding_program.hpp"
#include "simulation/sim/http/http_workload.hpp"
#include "simulation/sim/incidents/recovery_program.hpp"
#include "simulation/sim/journal/history_workload.hpp"
#include "simulation/sim/registers/register_workload.hpp"
#include "simulation/sim/routine/routine_workload.hpp"
#include "simulation/sim/world.hpp"
#include "simulation/sim/zookeeper/replica_workload.hpp"

namespace quorate::sim {
namespace {

std::unique_ptr<Workload> make_program(const Plan& plan, const Surroundings& around) {
  if (plan.knobs.has_grants) {
    return std::make_unique<AccessWorkload>(around, plan.seed);
  }
  if (plan.program == ProgramKind::replica) {
    return std::make_unique<ReplicaWorkload>(around, plan.seed);
  }
  if (plan.program == ProgramKind::recipes) {
    return make_http_workload(around, plan.seed);
  }
  if (plan.program == ProgramKind::history) {
    return std::make_unique<HistoryWorkload>(around, plan.seed);
  }
  return std::make_unique<RegisterWorkload>(around, plan.seed);
}

std::unique_ptr<Workload> make_workload(const Plan& plan, const Surroundings& around) {
  if (plan.knobs.is_routine) {
    return std::make_unique<RoutineWorkload>(plan, around, make_program(plan, around));
  }
  return make_program(plan, around);
}

}  // namespace

Report run(const Plan& plan, Trace::Sink sink) {
  if (plan.program == ProgramKind::founding) {
    return run_founding(plan, sink);
  }
  if (plan.program == ProgramKind::recovery) {
    return run_incident(plan, sink);
  }
  World world(plan, [&plan](const Surroundings& around) { return make_workload(plan, around); }, std::move(sink));
  return world.run();
}

}  // namespace quorate::sim
