#include "admin/probes.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>
#include <vector>

#include "admin/text.hpp"

namespace quorate::admin {
namespace {

struct ProbeCheck {
  std::string_view name;
  std::string failure;  // Empty: it passes.
};

std::string unless_running(Stage stage) {
  switch (stage) {
    case Stage::loading:
      return "loading its data";
    case Stage::waiting_for_peers:
      return "waiting for other servers to bootstrap or join the cluster";
    case Stage::stopping:
      return "shutting down";
    case Stage::running:
      break;
  }
  return "";
}

ProbeCheck check_event_loop(const Vitals& vitals, std::int64_t limit_ms) {
  const bool is_stalled = vitals.stage == Stage::running && vitals.stalled_ms > limit_ms;
  return {"event-loop", is_stalled ? fmt::format("stalled for {} s", vitals.stalled_ms / 1000) : ""};
}

// Only readiness may depend on other servers: a failure of the other two probes gets the process killed.
std::vector<ProbeCheck> checks_of(Probe probe, const Vitals& vitals) {
  if (probe == Probe::liveness) {
    return {check_event_loop(vitals, stall_until_dead_ms)};
  }
  if (probe == Probe::startup) {
    return {{"data", vitals.has_started ? "" : unless_running(Stage::loading)}};
  }
  return {{"running", unless_running(vitals.stage)},
          check_event_loop(vitals, stall_until_unready_ms),
          {"caught-up", vitals.is_caught_up ? "" : "has not caught up with the cluster yet"},
          {"leader", vitals.has_leader ? "" : "no contact with a leader that has a quorum"},
          {"degradation", vitals.degradation}};
}

}  // namespace

Verdict run_probe(Probe probe, const Vitals& vitals, std::span<const std::string> excluded, bool is_verbose) {
  const std::vector<ProbeCheck> checks = checks_of(probe, vitals);
  Verdict verdict{.has_passed = true, .text = {}};
  for (const ProbeCheck& check : checks) {
    if (std::ranges::count(excluded, check.name) > 0) {
      verdict.text += fmt::format("[+]{} excluded: ok\n", check.name);
    } else if (check.failure.empty()) {
      verdict.text += fmt::format("[+]{} ok\n", check.name);
    } else {
      verdict.text += fmt::format("[-]{} failed: {}\n", check.name, check.failure);
      verdict.has_passed = false;
    }
  }
  for (const std::string& name : excluded) {
    if (std::ranges::count(checks, std::string_view(name), &ProbeCheck::name) == 0) {
      verdict.text += fmt::format("warning: there is no check \"{}\" to exclude\n", one_line(name));
    }
  }
  if (verdict.has_passed) {
    verdict.text = is_verbose ? verdict.text + "ok\n" : "ok\n";
  }
  return verdict;
}

}  // namespace quorate::admin
