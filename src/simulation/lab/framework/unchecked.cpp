#include "simulation/lab/framework/unchecked.hpp"

#include <algorithm>

#include "support/base/generic/collect.hpp"

namespace quorate::lab {
namespace {

// Returns an empty text if liveness was checked.
std::string why_liveness_is_unchecked(const Simulation& simulation) {
  if (simulation.recorder().is_liveness_checked()) {
    return {};
  }
  const Words faults = present_faults(simulation);
  if (!faults.empty()) {
    return "it is promised only after the faults end, and " + join(faults, 0, " and ");
  }
  return "the run does not end with `check-liveness`";
}

}  // namespace

Words present_faults(const Simulation& simulation) {
  Id down = 0;
  Id paused = 0;
  for (Id id = 1; id <= simulation.size(); ++id) {
    down += simulation.is_up(id) ? 0U : 1U;
    paused += simulation.is_paused(id) ? 1U : 0U;
  }
  Words faults;
  for (const auto& [count, status] : {std::pair(down, "down"), std::pair(paused, "paused")}) {
    if (count > 0) {
      faults.push_back(
          fmt::format("{} of {} nodes {} {}", count, simulation.size(), count == 1 ? "is" : "are", status));
    }
  }
  if (simulation.network().has_broken_links()) {
    faults.emplace_back("links are cut or held");
  }
  if (simulation.network().rates().loss > 0) {
    faults.emplace_back("messages are being lost");
  }
  return faults;
}

std::vector<Named> unchecked_invariants(const Simulation& simulation) {
  std::vector<Named> unchecked = simulation.cluster().inapplicable();
  const std::string& liveness = simulation.protocol().liveness;
  const bool is_violated = std::ranges::count(simulation.recorder().violations(), liveness, &Violation::invariant) > 0;
  if (std::string why = why_liveness_is_unchecked(simulation); !why.empty() && !is_violated) {
    unchecked.push_back({liveness, std::move(why)});
  }
  for (const Named& invariant : simulation.protocol().invariants) {
    if (simulation.recorder().counters().reads == 0 &&
        (invariant.name == "linearizable-reads" || invariant.name == "ordered-reads")) {
      unchecked.push_back({invariant.name, "no read was answered"});
    }
  }
  return unchecked;
}

std::vector<Fields> unchecked_fields(const std::vector<Named>& unchecked) {
  return vector_of(unchecked,
                   [](const Named& one) { return Fields().add("invariant", one.name).add("why", one.summary); });
}

}  // namespace quorate::lab
