#include "simulation/sim/incidents/fork_story.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "support/base/generic/collect.hpp"

namespace quorate::sim::incidents {

void ForkStory::run(ObedientOperator& person) {
  const Story story = incident_.story;
  if (!begin() || !(story == Story::fork ? fork() : story == Story::rollback ? roll_back() : fall_behind())) {
    return site_.judges.violate("R-430", "the cluster does not work before the incident");
  }
  person.name_backup();
  person.choose_freely();
  person.work();
  for (const char* const step : {"choose", "set_aside", "accept_loss", "go_on"}) {
    if (incident_.story == Story::harmless && site_.judges.checks("R-430") && person.steps().contains(step)) {
      site_.judges.violate("R-430", fmt::format("nothing was lost, but the doctor has the step {} (R-437)", step));
    }
  }
  if (Client client(site_); site_.find_serving() != nullptr && client.connect(*site_.find_serving())) {
    repeated_rules_ = oracle_.restrictions().run_commands(client);
  }
}

bool ForkStory::begin() {
  for (Machine& machine : site_.machines) {
    (void)machine.disk.make_directory("data");
    machine.disk.plant("data/initialize", "");
    machine.start();
  }
  return settle() && oracle_.take_lock() && work(/*needs_backup=*/true);
}

bool ForkStory::fork() {
  const std::vector<NodeId> survivors = site_.prng.chance(1, 4) ? std::vector<NodeId>() : draw_minority();
  // A backup cannot show that a grant was removed, so that is tried only where a server keeps the first history.
  Client client(site_);
  if (!survivors.empty() && !(client.connect(*site_.find_serving()) && oracle_.restrictions().grant_ahead(client) &&
                              oracle_.restrictions().grant_ahead(client) && settle())) {
    return false;
  }
  oracle_.restrictions().demand_commands();
  std::vector<Disk> images =
      vector_of(site_.machines, [](const Machine& machine) { return machine.disk.durable_copy(); });
  if (site_.prng.chance(1, 2)) {
    restart_all();  // The reverted servers will use this term again.
  }
  if (!settle() || !work(/*needs_backup=*/survivors.empty())) {
    return false;
  }
  const bool are_copies = survivors.empty() && site_.prng.chance(1, 2);
  site_.tell(
      fmt::format("all but {} servers are reverted{}", survivors.size(), are_copies ? " from file backups" : ""));
  std::ranges::for_each(site_.machines, &Machine::lose_power);
  site_.run(1000);
  for (Machine& machine : site_.machines) {
    if (!std::ranges::contains(survivors, machine.id())) {
      machine.disk = images[raw(machine.id()) - 1];
      machine.disk.restart();
      if (are_copies) {
        machine.disk.copy_files();
      }
      machine.start();
    }
  }
  if (!settle() || !(survivors.empty() ? oracle_.write(8) && settle() : work(/*needs_backup=*/false))) {
    return false;
  }
  const bool do_all_stop = site_.prng.chance(1, 3);
  for (Machine& machine : site_.machines) {
    if (std::ranges::contains(survivors, machine.id()) && site_.prng.chance(1, 2)) {
      machine.start();
    } else if (do_all_stop) {
      machine.stop();
    }
  }
  return true;
}

bool ForkStory::fall_behind() {
  if (site_.prng.chance(1, 2) && !depose_leader()) {
    return false;
  }
  if (std::ranges::all_of(site_.machines, &Machine::is_running)) {
    for (const NodeId id : draw_minority()) {
      site_.at(id).stop();
    }
  }
  if (!work(/*needs_backup=*/false)) {
    return false;
  }
  // Copied directories skip many terms, which must not look like a fork.
  const bool do_all_stop = site_.prng.chance(1, 3);
  std::vector<Machine*> stopped;
  for (Machine& machine : site_.machines) {
    if (machine.is_running()) {
      machine.stop();
      stopped.push_back(&machine);
    }
  }
  for (Machine* const machine : stopped) {
    if (site_.prng.chance(2, 3)) {
      machine->disk.copy_files();
    }
    if (!do_all_stop) {
      machine->start();
    }
  }
  return true;
}

bool ForkStory::roll_back() {
  Restrictions& restrictions = oracle_.restrictions();
  restrictions.demand_all();
  if (Client client(site_); !client.connect(*site_.find_serving()) || !restrictions.grant_ahead(client) ||
                            !restrictions.grant_ahead(client) || !work(/*needs_backup=*/true)) {
    return false;
  }
  if (!oracle_.write(8) || !settle()) {
    return false;
  }
  for (Machine& machine : site_.machines) {
    if (site_.prng.chance(1, 2)) {
      machine.member()->take_snapshot();
    }
  }
  site_.run(700);
  std::ranges::for_each(site_.machines, &Machine::stop);
  oracle_.note_intervention();
  oracle_.read_loss(fmt::format("any write after entry (zxid {:#x})", site_.read_backup().value().end.zxid));
  const NodeId keeps_disk{1 + site_.prng.below(site_.machines.size())};
  for (Machine& machine : site_.machines) {
    if (machine.id() != keeps_disk && site_.prng.chance(1, 3)) {
      machine.disk.replace();
    } else if (site_.prng.chance(1, 2)) {
      machine.disk.erase_all("data/history");
    }
    if (!recovery::restore(site_.environment(machine.disk),
                           {.read_backup = [this] { return site_.read_backup(); },
                            .to = {.paths = machine.paths(), .sets_aside = true, .replaces_other_cluster = true},
                            .node = machine.id()})) {
      return false;
    }
  }
  for (Machine& machine : site_.machines) {
    machine.start();
  }
  return true;
}

// Leaves the leader stopped, with an entry that the others replace.
bool ForkStory::depose_leader() {
  Machine& leader = site_.at(site_.find_serving()->member()->replica().core().leader());
  Client client(site_);
  if (!client.connect(leader)) {
    return false;
  }
  for (Machine& machine : site_.machines) {
    if (&machine != &leader) {
      machine.stop();
    }
  }
  client.create("/unacknowledged", tree::CreateMode::persistent);
  leader.stop();
  for (Machine& machine : site_.machines) {
    if (&machine != &leader) {
      machine.start();
    }
  }
  return settle();
}

bool ForkStory::work(bool needs_backup) {
  const auto take_snapshot = [this](Machine& machine) {
    if (machine.member() != nullptr) {
      machine.member()->take_snapshot();
      site_.run(700);
    }
  };
  if (!oracle_.write(2 + site_.prng.below(4)) || !settle()) {
    return false;
  }
  if (needs_backup || site_.prng.chance(1, 3)) {
    take_snapshot(*site_.find_serving());
    site_.keep_backup(*site_.find_serving());
  }
  if (!needs_backup && !oracle_.write(1)) {
    return false;
  }
  for (Machine& machine : site_.machines) {
    if (site_.prng.chance(1, 3)) {
      take_snapshot(machine);
    }
  }
  return settle();
}

std::vector<NodeId> ForkStory::draw_minority() {
  std::vector<NodeId> absent;
  const std::size_t count = site_.machines.size();
  const std::size_t first = site_.prng.below(count);
  for (std::size_t step = 0; step < count; ++step) {
    const NodeId id{(first + step) % count + 1};
    const auto stays = [&](NodeId each) { return each != id && !std::ranges::contains(absent, each); };
    if ((absent.empty() || site_.prng.chance(1, 3)) && site_.quorums.is_quorum(stays)) {
      absent.push_back(id);
    }
  }
  return absent;
}

void ForkStory::restart_all() {
  std::ranges::for_each(site_.machines, &Machine::stop);
  for (Machine& machine : site_.machines) {
    machine.start();
  }
}

}  // namespace quorate::sim::incidents
