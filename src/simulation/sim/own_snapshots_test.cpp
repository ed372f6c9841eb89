// SNAP-04: nobody waits for a leader's snapshot. Each server takes its own, when it is time there, and starts from it.

#include <gtest/gtest.h>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/world.hpp"

namespace quorate::sim {
namespace {

// The number behind `name` in a line of a trace; 0: it is not there.
std::uint64_t number_behind(std::string_view line, std::string_view name) {
  const std::size_t at = line.find(name);
  return at == std::string_view::npos ? 0 : std::stoull(std::string(line.substr(at + name.size())));
}

TEST(OwnSnapshots, are_taken_at_different_points_and_each_server_starts_from_its_own) {  // SNAP-04, R-603, R-611
  Plan plan = make_plan(3, PlanOptions{.profile = "calm", .servers = 3, .seconds = 40});
  plan.knobs.snapshot_entries = 400;
  plan.faults.clear();
  // An operator's snapshot at another moment at each: what is due later is due at another point everywhere.
  for (const unsigned id : {1U, 2U, 3U}) {
    plan.faults.push_back(
        Fault{.kind = Fault::Kind::snapshot, .at_us = 3'000'000 + id * 1'000'000, .server = NodeId{id}});
  }
  for (const unsigned id : {1U, 2U, 3U}) {
    plan.faults.push_back(Fault{
        .kind = Fault::Kind::kill, .at_us = 20'000'000 + id * 5'000'000, .for_us = 500'000, .server = NodeId{id}});
  }
  std::map<std::uint64_t, std::vector<std::uint64_t>> taken;  // By server, the entries that its snapshots end with.
  std::map<std::uint64_t, std::uint64_t> started_from;        // By server, when it was started again.
  const Report report = run(plan, [&](std::string_view line) {
    const std::uint64_t server = number_behind(line, "\"server\":");
    if (line.find("\"event\":\"snapshot\"") != std::string_view::npos && !started_from.contains(server)) {
      taken[server].push_back(number_behind(line, "\"at "));
    } else if (line.find("\"event\":\"start\"") != std::string_view::npos && number_behind(line, "\"life ") == 2) {
      const std::size_t point = line.find(" at ");
      started_from[server] = number_behind(line.substr(point), ".");
    }
  });
  EXPECT_FALSE(report.violation);  // I-301, I-112: their states are equal all the same.
  ASSERT_EQ(taken.size(), 3U);
  std::set<std::uint64_t> newest;
  for (const auto& [server, points] : taken) {
    EXPECT_GT(points.size(), 2U) << "server " << server;
    EXPECT_EQ(started_from[server], points.back()) << "server " << server;
    newest.insert(points.back());
  }
  EXPECT_EQ(newest.size(), 3U) << "some stand at the same entry";
}

}  // namespace
}  // namespace quorate::sim
