#pragma once

// The desired state of a cluster that a Helm chart or supervisor manages by configuration files (F-507). draw_listing()
// chooses the next edit, and the Supervisor writes the files and restarts the servers.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/formats/server_line.hpp"
#include "simulation/sim/plan/knobs.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "support/base/quorum_system.hpp"

namespace quorate::sim {

// A set of machines, one bit each.
class MachineSet {
 public:
  MachineSet() = default;
  // Machines 1 to `count`.
  static MachineSet first(unsigned count);

  [[nodiscard]] bool contains(NodeId id) const { return (bits_ & bit(id)) != 0; }
  [[nodiscard]] unsigned size() const;
  void insert(NodeId id) { bits_ |= bit(id); }
  void erase(NodeId id) { bits_ &= ~bit(id); }

  friend bool operator==(const MachineSet&, const MachineSet&) = default;

 private:
  static std::uint32_t bit(NodeId id) { return std::uint32_t{1} << (raw(id) - 1); }

  std::uint32_t bits_ = 0;
};

// The configuration file that is installed on a machine. A process reads it when it starts.
struct Deployment {
  MachineSet listed;          // The machines that have a server line in the file.
  MachineSet moved;           // The machines that the file lists under their alternative host name (place.hpp).
  MachineSet observers = {};  // The machines that the file lists as observers.
  // A running process picks up changes to `listed` without a restart, even its own removal.
  bool is_reloaded = false;
  std::optional<QuorumGroups> groups = {};  // If it is unset, the file keeps those of Knobs::groups.
  std::optional<raft::Timing> timing = {};  // Without a value, the server's file uses Knobs::timing.
};

// All machines have the same configuration file until a supervisor edits it. The initial file does not list the spare
// machines, which join only on request.
[[nodiscard]] std::vector<formats::ServerLine> lines_in_file(const std::optional<Deployment>& deployment,
                                                             const Knobs& knobs, std::size_t machines);

// Returns `listed` with up to `removals_max` machines removed and up to two added. Returns nothing if the draw changes
// nothing.
[[nodiscard]] std::optional<MachineSet> draw_listing(const MachineSet& listed, unsigned machines, unsigned removals_max,
                                                     Prng& prng);

}  // namespace quorate::sim
