#pragma once

#include <cstdint>
#include <memory>

#include "simulation/sim/cluster/workload.hpp"

namespace quorate::sim {

// Returns the workload of `--program recipes`: the library's clients, and contenders that take the same locks over
// HTTP. Its class is hidden, so that only this folder compiles the API's headers.
[[nodiscard]] std::unique_ptr<Workload> make_http_workload(const Surroundings& around, std::uint64_t seed);

}  // namespace quorate::sim
