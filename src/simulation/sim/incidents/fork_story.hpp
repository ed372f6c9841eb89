#pragma once

// ForkStory makes the incidents in which all disks are sound, and the doctor has to tell a fork from a mere lag (R-437,
// In a fork, a quorum is reverted and serves again, while the first history survives on the other servers or in
// the backup. In a harmless story, servers fall behind, a leader is deposed with an uncommitted entry, and directories
// are moved. Both change access rules throughout, and the backup may come from any time and either side.
//
// In a rollback, the operator restores an old backup on every server. Some have lost their journal or their disk, and
// the new cluster must still have every restriction.

#include <cstddef>
#include <vector>

#include "simulation/sim/incidents/obedient_operator.hpp"

namespace quorate::sim::incidents {

class ForkStory {
 public:
  ForkStory(Site& site, const Incident& incident, Oracle& oracle) : site_(site), incident_(incident), oracle_(oracle) {}

  // Tells the story, lets the operator work, and then repeats the changes of rules that the doctor has listed.
  void run(ObedientOperator& person);
  [[nodiscard]] std::size_t repeated_rules() const { return repeated_rules_; }

 private:
  // These return false if the cluster has not worked.
  bool begin();
  bool fork();
  bool fall_behind();
  bool roll_back();
  bool depose_leader();
  // Makes some writes, and perhaps a backup and snapshots.
  bool work(bool needs_backup);
  bool settle() { return site_.settle() && site_.find_serving() != nullptr; }

  // Returns some servers whose absence leaves a quorum.
  [[nodiscard]] std::vector<NodeId> draw_minority();
  void restart_all();

  Site& site_;
  const Incident& incident_;
  Oracle& oracle_;
  std::size_t repeated_rules_ = 0;
};

}  // namespace quorate::sim::incidents
