#include "cli/lab/history.hpp"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>

#include "cli/input/input_file.hpp"
#include "lab/framework/words.hpp"
#include "sim/history/causal.hpp"
#include "sim/history/linearizability.hpp"
#include "sim/history/named_histories.hpp"
#include "sim/history/sequential.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t history_file_bytes_max = 1U << 20U;
// The work limit for each of the three consistency checkers. Using it up takes less than a second.
constexpr std::uint64_t history_work_max = 100'000'000;
constexpr std::size_t history_search_bytes_max = 64U << 20U;

std::string history_slug(std::string_view name) {
  std::string slug(name);
  std::erase(slug, ',');
  std::ranges::replace(slug, ' ', '-');
  return slug;
}

std::string_view history_verdict_word(sim::Verdict verdict) {
  if (verdict == sim::Verdict::gave_up) {
    return "undecided";
  }
  return verdict == sim::Verdict::holds ? "yes" : "no";
}

Result<std::string> read_history_file(const std::string& path) {
  Result<std::string> text = read_text_file(path, history_file_bytes_max);
  if (!text && text.error().code != ErrorCode::invalid) {
    return failure(
        ErrorCode::not_found,
        fmt::format("'{}' is neither a built-in history nor a readable file; see `quorate lab history`", path));
  }
  return text;
}

}  // namespace

std::string list_lab_histories() {
  std::string text = fmt::format("{:36}{:14}{:12}causal\n", "history", "linearizable", "sequential");
  for (const sim::NamedHistory& named : sim::named_histories()) {
    const sim::History history = *sim::parse_history(named.text);
    text += fmt::format("{:36}{:14}{:12}{}\n", history_slug(named.name),
                        history_verdict_word(sim::check_linearizable(history).verdict),
                        history_verdict_word(sim::check_sequential(history).verdict),
                        history_verdict_word(sim::check_causal(history).verdict));
  }
  return text;
}

Result<std::string> explain_lab_history(const std::string& name_or_file) {
  const auto all = sim::named_histories();
  const auto named = std::ranges::find(all, name_or_file, [](const auto& one) { return history_slug(one.name); });
  Result<std::string> source = named == all.end() ? read_history_file(name_or_file) : std::string(named->text);
  if (!source) {
    return source;
  }
  const Result<sim::History> history = sim::parse_history(*source);
  if (!history || history->operations().empty()) {
    return failure(ErrorCode::invalid, fmt::format("'{}': {}", name_or_file,
                                                   history ? "there are no operations" : history.error().message));
  }
  std::string text = named == all.end() ? "" : sim::describe(*history) + "\n";
  const auto add = [&](std::string_view model, const auto& found) {
    text += fmt::format("{}: {}\n", model, history_verdict_word(found.verdict));
    if (found.verdict != sim::Verdict::holds) {
      for (const std::string& line : lab::split_at(sim::describe(*history, found), '\n')) {
        text += line.empty() ? "" : "    " + line + "\n";
      }
    }
  };
  sim::WorkBudget work(history_work_max);
  const sim::SearchLimits limits{.seen_bytes = history_search_bytes_max, .work = &work};
  add("linearizable", sim::check_linearizable(*history, limits));
  work = sim::WorkBudget(history_work_max);
  add("sequential", sim::check_sequential(*history, limits));
  work = sim::WorkBudget(history_work_max);
  add("causal", sim::check_causal(*history, {.bytes = 2 * history_search_bytes_max, .work = &work}));
  return text;
}

}  // namespace quorate::cli
