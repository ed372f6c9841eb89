#include "programs/cli/lab/history.hpp"

#include <cstddef>
#include <fmt/format.h>

#include "programs/cli/input/input_file.hpp"
#include "simulation/lab/consistency/models.hpp"
#include "simulation/sim/history/named_histories.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t history_file_bytes_max = 1U << 20U;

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
    const auto models = lab::check_models(*sim::parse_history(named.text));
    text += fmt::format("{:36}{:14}{:12}{}\n", lab::history_slug(named.name), models[0].verdict, models[1].verdict,
                        models[2].verdict);
  }
  return text;
}

Result<std::string> explain_lab_history(const std::string& name_or_file) {
  const auto built_in = lab::built_in_history(name_or_file);
  Result<std::string> source = built_in ? std::string(*built_in) : read_history_file(name_or_file);
  if (!source) {
    return source;
  }
  const Result<sim::History> history = lab::read_history(*source);
  if (!history) {
    return failure(ErrorCode::invalid, fmt::format("'{}': {}", name_or_file, history.error().message));
  }
  return (built_in ? sim::describe(*history) + "\n" : "") + lab::format_verdicts(lab::check_models(*history));
}

}  // namespace quorate::cli
