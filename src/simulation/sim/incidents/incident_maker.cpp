#include "simulation/sim/incidents/incident_maker.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "support/base/generic/collect.hpp"

namespace quorate::sim::incidents {

bool IncidentMaker::make() {
  if (!live() || (incident_.hung != NodeId{} && !hang_disk(site_.at(incident_.hung)))) {
    return false;
  }
  for (Machine& machine : site_.machines) {
    if (machine.id() == incident_.hung) {
      continue;
    }
    if (site_.prng.chance(1, 2)) {
      machine.stop();
    }
    machine.lose_power();
    Member& member = member_of(machine);
    member.last = {.disk = machine.disk, .writes = member.is_behind ? member.last.writes : oracle_.written()};
  }
  site_.run(incident_.hung == NodeId{} ? 1000 : 8000);  // A server that still runs has to notice that it is alone.
  best_ = backed_up_;
  std::vector<std::size_t> shown =
      vector_of(site_.machines, [&](Machine& machine) { return strike(machine, fate_of(machine)); });
  oracle_.begin(best_, std::move(shown));
  return true;
}

bool IncidentMaker::live() {
  for (Machine& machine : site_.machines) {
    if (incident_.has_trials && incident_.voters > 1 && site_.prng.chance(3, 4)) {
      machine.run_standalone([&] {
        site_.run(1000);
        ensure(Client(site_).connect(machine), "a standalone server grants a session");
      });
      member_of(machine).first.disk = machine.disk;
    }
  }
  for (Machine& machine : site_.machines) {
    (void)machine.disk.make_directory("data");
    machine.disk.plant("data/initialize", "");
    machine.start();
  }
  if (!settle() || !oracle_.take_lock() || !oracle_.write(2)) {
    return false;
  }
  const bool has_snapshots = site_.prng.chance(1, 2);
  const bool are_copies_older = site_.prng.chance(1, 2);
  const auto keep_images = [this] {
    site_.run(100);
    for (Machine& machine : site_.machines) {
      member_of(machine).old = {.disk = machine.disk.durable_copy(), .writes = oracle_.written()};
    }
  };
  keep_images();
  bool is_well = oracle_.write(2);
  site_.run(100);
  for (Machine& machine : site_.machines) {
    if (has_snapshots || machine.id() == NodeId{1}) {
      machine.member()->take_snapshot();
    }
  }
  site_.run(700);
  site_.keep_backup(site_.machines.front());
  backed_up_ = oracle_.written();
  is_well = is_well && oracle_.write(2);
  if (!are_copies_older) {
    keep_images();
  }
  for (Machine& machine : site_.machines) {
    is_well = is_well && (fate_of(machine) != Fate::mounted_over || resync_onto_mount_point(machine));
  }
  // A quorum has to stay for the writes. Any further member with that fate is as good as intact.
  for (Machine& machine : site_.machines) {
    const auto stays = [&](NodeId id) { return id != machine.id() && !members_[raw(id) - 1].is_behind; };
    if (fate_of(machine) == Fate::behind && incident_.quorums().is_quorum(stays)) {
      site_.run(100);
      machine.stop();
      member_of(machine).is_behind = true;
      member_of(machine).last.writes = oracle_.written();
      is_well = is_well && oracle_.write(1);
    }
  }
  return is_well && oracle_.write(2) && oracle_.take_lock() && oracle_.write(4) && settle();
}

bool IncidentMaker::hang_disk(Machine& machine) {
  member_of(machine).last.writes = oracle_.written();
  machine.member()->hang_disk();
  const bool is_well = oracle_.write(2);
  site_.run(1000);
  return is_well;
}

// A voter that every quorum needs has no leader to resync from, so it goes on with a copy of its directory.
bool IncidentMaker::resync_onto_mount_point(Machine& machine) {
  site_.run(100);
  machine.stop();
  member_of(machine).old = {.disk = machine.disk, .writes = oracle_.written()};
  if (incident_.quorums().is_quorum([&machine](NodeId id) { return id != machine.id(); })) {
    machine.disk.replace();
  }
  machine.start();
  return settle();
}

std::size_t IncidentMaker::strike(Machine& machine, Fate fate) {
  const Member& member = member_of(machine);
  if (machine.id() == incident_.hung) {
    best_ = std::max(best_, member.last.writes);
    return member.last.writes;
  }
  const auto put = [&](const Image& image, bool is_file_copy) {
    machine.disk = image.disk;
    machine.disk.restart();
    if (is_file_copy) {
      machine.disk.copy_files();
    }
    best_ = std::max(best_, image.writes);
    return image.writes;
  };
  switch (fate) {
    case Fate::intact:
    case Fate::behind:
    case Fate::stopped:
      return put(member.last, false);
    case Fate::gone:
      machine.is_gone = true;
      return 0;
    case Fate::unmounted:
    case Fate::mounted_over:
      put(member.last, false);
      machine.hidden = machine.disk;
      return put(fate == Fate::unmounted ? member.first : member.old, false);
    case Fate::damaged_in_middle:
    case Fate::damaged_at_end:
      damage(machine, fate, member.last.writes);
      return member.last.writes;
    case Fate::old_copy:
      return put(member.old, site_.prng.chance(1, 2));
    case Fate::neighbor_copy: {
      const std::size_t step = site_.prng.chance(1, 2) ? 1 : members_.size() - 1;
      return put(members_[(raw(machine.id()) - 1 + step) % members_.size()].last, site_.prng.chance(1, 2));
    }
    case Fate::restored:
    case Fate::restore_interrupted:
      restore(machine, fate == Fate::restore_interrupted);
      return 0;
  }
  fail("every fate strikes");
}

// Flips a bit in one of the last writes, or destroys the log from there on. Half of the machines keep their journal.
void IncidentMaker::damage(Machine& machine, Fate fate, std::size_t writes) {
  const std::size_t first_lost = writes - 2 - site_.prng.below(4);
  Disk& disk = machine.disk;
  const std::string folder = machine.paths().log + "/log";
  for (const std::string& name : disk.list(folder).value_or(std::vector<std::string>())) {
    const std::string path = fmt::format("{}/{}", folder, name);
    const std::size_t at =
        name.ends_with(".log") ? disk.contents(path).find(oracle_.path_of(first_lost)) : std::string::npos;
    if (at != std::string::npos && fate == Fate::damaged_in_middle) {
      disk.corrupt(path, at, 1);
    } else if (at != std::string::npos) {
      disk.cut_off(path, at);
    }
  }
  const bool keeps_journal = site_.prng.chance(1, 2);
  if (!keeps_journal) {
    disk.erase_all("data/history");
  }
  best_ = std::max(best_, keeps_journal ? writes : first_lost);
}

void IncidentMaker::restore(Machine& machine, bool is_interrupted) {
  Disk& disk = machine.disk;
  disk.replace();
  const auto read_backup = [&] {
    if (is_interrupted) {
      disk.crash_at(1 + site_.prng.below(20), /*takes_effect=*/true);  // The snapshot is complete only later.
    }
    return site_.read_backup();
  };
  const auto done = recovery::restore(
      site_.environment(disk), {.read_backup = read_backup, .to = {.paths = machine.paths()}, .node = machine.id()});
  ensure(done.has_value() != is_interrupted, "a restore succeeds unless it is interrupted");
  machine.lose_power();
  site_.run(100);
}

}  // namespace quorate::sim::incidents
