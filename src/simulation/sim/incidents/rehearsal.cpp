#include "simulation/sim/incidents/rehearsal.hpp"

namespace quorate::sim::incidents {

namespace {

// Starts the cluster, takes a backup, and writes more.
bool run_production(Site& site, Oracle& oracle) {
  for (Machine& machine : site.machines) {
    (void)machine.disk.make_directory("data");
    machine.disk.plant("data/initialize", "");
    machine.start();
  }
  if (!site.settle() || !oracle.take_lock() || !oracle.write(2) || !site.settle()) {
    return false;
  }
  site.machines.front().member()->take_snapshot();
  site.run(700);
  site.keep_backup(site.machines.front());
  return oracle.write(4) && site.settle();
}

}  // namespace

void run_rehearsal(Site& site, Oracle& oracle, ObedientOperator& person) {
  if (!run_production(site, oracle)) {
    return site.judges.violate("R-430", "the cluster does not work before the incident");
  }
  const std::uint64_t production = site.machines.front().member()->cluster();
  Machine& member = site.machines.back();
  const std::unique_ptr<Machine> spare = site.prng.chance(1, 2) ? site.make_spare(member) : nullptr;
  if (!spare || site.prng.chance(1, 3)) {
    member.stop();
    site.run(5000);
  }
  Machine& rehearsing = spare ? *spare : member;
  site.tell(spare ? "a restore is rehearsed on a spare machine" : "a restore is rehearsed on a member's machine");
  const auto restored =
      recovery::restore(site.environment(rehearsing.disk), {.read_backup = [&site] { return site.read_backup(); },
                                                            .to = {.paths = rehearsing.paths(), .sets_aside = true},
                                                            .node = rehearsing.id()});
  if (!restored || !site.settle()) {
    return site.judges.violate("R-430", "the rehearsal cannot begin");
  }
  rehearsing.start();
  site.run(5000);
  person.work();
  const Machine* const serving = site.find_serving();
  if (!site.judges.violation() && site.judges.checks("R-430") &&
      (serving == nullptr || serving->member()->cluster() != production ||
       (spare && person.steps().contains("set_aside")))) {
    site.judges.violate("R-430", "the doctor's default gives up production's data for a rehearsal (R-470)");
  }
}

}  // namespace quorate::sim::incidents
