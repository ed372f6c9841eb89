#include "cli/check_history.hpp"

#include <cstdio>
#include <fmt/format.h>
#include <fstream>
#include <iterator>

#include "sim/history/history.hpp"
#include "sim/history/linearizability.hpp"

namespace quorate::cli {

namespace {

using server::ExitCode;

ExitCode unusable(const std::string& path, std::string_view why) {
  std::fputs(fmt::format("quorate sim: --check-history: '{}' {}\n", path, why).c_str(), stderr);
  return ExitCode::invalid_config;
}

ExitCode code_of(sim::Verdict verdict) {
  switch (verdict) {
    case sim::Verdict::holds:
      return ExitCode::stopped;
    case sim::Verdict::broken:
      return ExitCode::unexpected;
    case sim::Verdict::gave_up:
      break;
  }
  return ExitCode::not_shown;
}

}  // namespace

ExitCode check_history(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const std::string text{std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
  if (!file.is_open() || file.bad()) {
    return unusable(path, "cannot be read");
  }
  const Result<sim::History> history = sim::parse_history(text);
  if (!history) {
    return unusable(path, history.error().message);
  }
  if (history->operations().empty()) {
    return unusable(path, "contains no operations to check");
  }
  const sim::Linearizability found = sim::check_linearizable(*history);
  std::fputs(fmt::format("{} operations on {} registers: {}\n", history->operations().size(), history->keys(),
                         sim::describe(*history, found))
                 .c_str(),
             stdout);
  return code_of(found.verdict);
}

}  // namespace quorate::cli
