#include "simulation/lab/consistency/models.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fmt/format.h>

#include "simulation/lab/framework/words.hpp"
#include "simulation/sim/history/causal.hpp"
#include "simulation/sim/history/linearizability.hpp"
#include "simulation/sim/history/named_histories.hpp"
#include "simulation/sim/history/sequential.hpp"

namespace quorate::lab {
namespace {

// The work limit for each of the three consistency checkers. Using it up takes less than a second.
constexpr std::uint64_t history_work_max = 100'000'000;
constexpr std::size_t history_search_bytes_max = 64U << 20U;

std::string_view history_verdict_word(sim::Verdict verdict) {
  if (verdict == sim::Verdict::gave_up) {
    return "undecided";
  }
  return verdict == sim::Verdict::holds ? "yes" : "no";
}

}  // namespace

std::string history_slug(std::string_view name) {
  std::string slug(name);
  std::erase(slug, ',');
  std::ranges::replace(slug, ' ', '-');
  return slug;
}

std::optional<std::string_view> built_in_history(std::string_view slug) {
  const auto all = sim::named_histories();
  const auto found = std::ranges::find_if(all, [slug](const auto& each) { return history_slug(each.name) == slug; });
  return found == all.end() ? std::nullopt : std::optional<std::string_view>(found->text);
}

Result<sim::History> read_history(std::string_view text) {
  Result<sim::History> history = sim::parse_history(text);
  if (history && history->operations().empty()) {
    return invalid("there are no operations");
  }
  return history;
}

std::vector<ModelVerdict> check_models(const sim::History& history) {
  std::vector<ModelVerdict> verdicts;
  sim::WorkBudget work(history_work_max);
  const auto add = [&](std::string_view model, const auto& found) {
    verdicts.push_back(ModelVerdict{
        .model = model, .verdict = history_verdict_word(found.verdict), .reason = sim::describe(history, found)});
    work = sim::WorkBudget(history_work_max);
  };
  const sim::SearchLimits limits{.seen_bytes = history_search_bytes_max, .work = &work};
  add("linearizable", sim::check_linearizable(history, limits));
  add("sequential", sim::check_sequential(history, limits));
  add("causal", sim::check_causal(history, {.bytes = 2 * history_search_bytes_max, .work = &work}));
  return verdicts;
}

std::string format_verdicts(const std::vector<ModelVerdict>& verdicts) {
  std::string text;
  for (const ModelVerdict& found : verdicts) {
    text += fmt::format("{}: {}\n", found.model, found.verdict);
    if (found.verdict != "yes") {
      for (const std::string& line : split_at(found.reason, '\n')) {
        text += line.empty() ? "" : "    " + line + "\n";
      }
    }
  }
  return text;
}

}  // namespace quorate::lab
