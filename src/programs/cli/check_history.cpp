#include "programs/cli/check_history.hpp"

#include <cstdint>
#include <fmt/format.h>
#include <new>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/input/input_file.hpp"
#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/linearizability.hpp"

namespace quorate::cli {

namespace {

using server::ExitCode;

constexpr std::size_t checked_history_bytes_max = 256U << 20;
// The limit on the checker's work is a base amount, which takes a few seconds, plus an amount per operation. The second
// term lets the long histories of soak tests finish.
constexpr std::uint64_t checked_history_work = 1'000'000'000;
constexpr std::uint64_t checked_operation_work = 20'000;

ExitCode unusable(const std::string& path, std::string_view why) {
  report("sim", fmt::format("--check-history: '{}': {}", path, why));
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

ExitCode check_history_file(const std::string& path) {
  const Result<std::string> text = read_text_file(path, checked_history_bytes_max);
  const Result<sim::History> history = text ? sim::parse_history(*text) : std::unexpected(text.error());
  if (!history) {
    return unusable(path, history.error().message);
  }
  if (history->operations().empty()) {
    return unusable(path, "it contains no operations to check");
  }
  sim::WorkBudget work(checked_history_work + (checked_operation_work * history->operations().size()));
  const sim::Linearizability found = sim::check_linearizable(*history, {.work = &work});
  print_line(escape_controls(fmt::format("{} operations on {} registers: {}", history->operations().size(),
                                         history->keys(), sim::describe(*history, found)),
                             Lines::keep),
             Lines::keep);
  return code_of(found.verdict);
}

}  // namespace

ExitCode check_history(const std::string& path) {
  try {
    return check_history_file(path);
  } catch (const std::bad_alloc&) {
    // Catch this here, because the handler in main() exits with the code that means "not linearizable".
    return unusable(path, "it does not fit into memory");
  }
}

}  // namespace quorate::cli
