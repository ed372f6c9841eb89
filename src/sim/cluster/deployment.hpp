#pragma once

// The desired state of a cluster that a chart or supervisor manages by configuration files (F-507): which machines are
// listed. It decides the next edit; the Nemesis writes the files and restarts the servers.

#include <cstdint>
#include <optional>

#include "base/ids.hpp"
#include "base/prng.hpp"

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

// What is installed on a machine. A process reads it when it starts.
struct Deployment {
  MachineSet listed;  // The server lines of its file.
  MachineSet moved;   // The machines that its file lists at their second host. Its own line says where it listens.
  MachineSet observers = {};    // The machines that its file lists as observers.
  bool is_old_release = false;  // The binary cannot report its file to the leader.
  bool is_reloaded = false;     // A running process takes up `listed` too, which may lack its own machine.

  friend bool operator==(const Deployment&, const Deployment&) = default;
};

// Removes up to `removals_max` of `listed`, adds up to two of the other `machines`, or both. Nullopt if the draw
// changes nothing.
[[nodiscard]] std::optional<MachineSet> draw_listing(const MachineSet& listed, unsigned machines, unsigned removals_max,
                                                     Prng& prng);

}  // namespace quorate::sim
