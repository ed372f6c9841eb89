#pragma once

// IncidentMaker runs a healthy cluster through writes, a backup and further writes, and then gives each member its
// fate.

#include <vector>

#include "simulation/sim/incidents/oracle.hpp"

namespace quorate::sim::incidents {

class IncidentMaker {
 public:
  IncidentMaker(Site& site, const Incident& incident, Oracle& oracle)
      : site_(site), incident_(incident), oracle_(oracle), members_(incident.fates.size()) {}

  // Returns false if the healthy cluster has not worked. Afterwards all servers are stopped, except for one whose disk
  // hangs.
  bool make();

 private:
  // A disk, and how many of the writes it has.
  struct Image {
    Disk disk;
    std::size_t writes = 0;
  };
  struct Member {
    Image first;  // The directory before the cluster was configured.
    Image old;    // An earlier state of its disk.
    Image last;   // Its disk at the moment of the incident.
    bool is_behind = false;
  };

  bool live();
  bool hang_disk(Machine& machine);
  bool settle() { return site_.settle(); }
  bool resync_onto_mount_point(Machine& machine);
  // Returns how many writes the visible directory had, and raises `best_` to those that survive.
  std::size_t strike(Machine& machine, Fate fate);
  void damage(Machine& machine, Fate fate, std::size_t writes);
  void restore(Machine& machine, bool is_interrupted);
  [[nodiscard]] Fate fate_of(const Machine& machine) const { return incident_.fates[raw(machine.id()) - 1]; }
  [[nodiscard]] Member& member_of(const Machine& machine) { return members_[raw(machine.id()) - 1]; }

  Site& site_;
  const Incident& incident_;
  Oracle& oracle_;
  std::vector<Member> members_;
  std::size_t backed_up_ = 0;
  std::size_t best_ = 0;
};

}  // namespace quorate::sim::incidents
