#pragma once

// Adds a machine's counters to `goals`, the rare situations that a test campaign must reach at least once (I-505).

#include <cstdint>
#include <map>
#include <string>

#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/kernel/disk.hpp"
#include "simulation/sim/plan/faults.hpp"

namespace quorate::sim {

void count_goals(const Counters& counters, ProgramKind program, std::map<std::string, std::uint64_t>& goals);
void count_strikes(const Disk& disk, std::map<std::string, std::uint64_t>& goals);

}  // namespace quorate::sim
