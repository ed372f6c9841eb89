// quorate correct-time: sets the cluster's time to what the servers' clocks show.

#include <cstdlib>
#include <fmt/format.h>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"

namespace quorate::cli::reports {
namespace {

void print_correction(const Json& answer) {
  const std::int64_t moved_ms = parse_number<std::int64_t>(text_at(answer, "moved_ms")).value_or(0);
  if (moved_ms == 0) {
    print_line(fmt::format("The cluster's time agrees with the clocks, so nothing was changed. It is {}.",
                           time_at(answer, "time_ms")));
    return;
  }
  print_line(fmt::format("The cluster's time was moved {} by {}. It is {}.", moved_ms < 0 ? "back" : "forwards",
                         admin::duration_text(static_cast<std::uint64_t>(std::abs(moved_ms))),
                         time_at(answer, "time_ms")));
  print_line("Existing znodes keep their ctime and mtime, and TTLs keep the time that they had left.");
  if (moved_ms > 0) {
    print_line("Earlier changes keep their times in the history.");
  } else if (text_at(answer, "since_ms") == "0") {
    print_line("All times in the history were moved too.");
  } else {
    print_line(fmt::format("The times in the history were moved too, from {} on.", time_at(answer, "since_ms")));
  }
}

}  // namespace

int run_correct_time(const ReportOptions& options) {
  return show_answer("correct-time", options, {.route = "time/correct", .key = "moved_ms", .body = "{}"},
                     print_correction);
}

}  // namespace quorate::cli::reports
