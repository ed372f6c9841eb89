#include <benchmark/benchmark.h>

#include "simulation/sim/testing/an_hour.hpp"

namespace quorate::sim {
namespace {

// RAFT-13: the table of docs/internals/raft.md. Arguments: the heartbeat interval, and the most that a message takes,
// both in hundredths of the shortest election timeout.
void an_hour(benchmark::State& state) {
  std::uint64_t elections = 0;
  for (auto _ : state) {
    elections = elections_in(60, {.heartbeat = state.range(0), .delay = state.range(1)});
  }
  state.counters["elections"] = static_cast<double>(elections);
}
BENCHMARK(an_hour)
    ->ArgsProduct({{10, 25, 50}, {0, 50, 75, 100, 150, 200, 300, 400}})
    ->ArgNames({"heartbeat", "delay"})
    ->Iterations(1)
    ->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace quorate::sim
