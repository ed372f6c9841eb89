// quorate top: the busiest addresses, identities, operations, paths and sessions.

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <fmt/format.h>
#include <iterator>
#include <string>
#include <string_view>
#include <termios.h>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "programs/cli/reports/holds.hpp"
#include "programs/cli/reports/screen.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::reports {
namespace {

constexpr std::size_t top_rows_default = 10;

struct TopList {
  const char* name;  // The value of --by that selects this list. It is also the JSON key of an entry's label.
  const char* key;
};
constexpr auto top_lists = std::to_array<TopList>({{"address", "addresses"},
                                                   {"identity", "identities"},
                                                   {"operation", "operations"},
                                                   {"path", "paths"},
                                                   {"session", "clients"}});

// Formats an answer's totals as rates per second. A total that the answer lacks yields an empty string.
class Rates {
 public:
  explicit Rates(const Json& answer) : seconds_(std::max(number_at(answer, "window_ms"), 1.0) / 1000) {}

  [[nodiscard]] std::string count(const Json& row, const char* name) const {
    const double rate = number_at(row, name) / seconds_;
    return row.contains(name) ? fmt::format("{:.{}f}", rate, rate > 0 && rate < 10 ? 1 : 0) : "";
  }
  [[nodiscard]] std::string bytes(const Json& row, const char* name) const {
    const double rate = number_at(row, name) / seconds_;
    if (rate < 1024) {
      return row.contains(name) ? fmt::format("{:.0f} B", rate) : "";
    }
    const bool is_large = rate >= 1 << 20;
    const double scaled = rate / (is_large ? 1 << 20 : 1 << 10);
    return fmt::format("{:.{}f} {}", scaled, scaled < 9.95 ? 1 : 0, is_large ? "MiB" : "KiB");
  }
  [[nodiscard]] std::vector<std::string> cells(const Json& row, std::string name) const {
    return {count(row, "reads"),
            count(row, "writes"),
            bytes(row, "request_bytes"),
            bytes(row, "reply_bytes"),
            count(row, "new_sessions"),
            count(row, "resumed_sessions"),
            std::move(name)};
  }

 private:
  static double number_at(const Json& object, const char* name) {
    const Json& value = member_of(object, name);
    return value.is_number() ? value.get<double>() : 0;
  }

  double seconds_;
};

std::string top_row_name(const TopList& list, const Json& row) {
  std::string name = name_for_stdout(text_at(row, list.name));
  if (name.empty() && std::string_view(list.name) == "identity") {
    name = "anonymous";
  }
  std::string details =
      list_of(member_of(row, "operations"), [](const Json& operation) { return text_at(operation, "operation"); });
  if (std::string_view(list.name) == "session") {
    details = text_at(row, "address");
    if (const std::string identities = text_at(row, "identities"); !identities.empty()) {
      append_item(details, identities);
    }
  }
  return details.empty() ? name : fmt::format("{} ({})", name, details);
}

std::vector<TopList> chosen_lists(const ReportOptions& options, const Json& answer) {
  std::vector<std::string> names = options.groups;
  if (names.empty()) {
    names = answer.contains("addresses") ? std::vector<std::string>{"address", "identity", "operation", "path"}
                                         : std::vector<std::string>{"path", "session"};
  }
  std::vector<TopList> lists;
  std::ranges::copy_if(top_lists, std::back_inserter(lists),
                       [&](const TopList& list) { return std::ranges::contains(names, list.name); });
  return lists;
}

// Prints one table. The name is the last column, so that a narrow terminal truncates names and not numbers.
void print_top_list(const Screen& screen, const TopList& list, const Json& answer, std::size_t rows_max) {
  const Rates rates(answer);
  print_line("");
  if (!answer.contains(list.key)) {
    screen.print(fmt::format("The server's release does not sum by {}.", list.name));
    return;
  }
  if (member_of(answer, list.key).is_null()) {
    screen.print("Only the super user sees identities; log in with --auth.");
    return;
  }
  std::vector<std::vector<std::string>> rows{{"reads/s", "writes/s", "in/s", "out/s", "new/s", "resumed/s", list.name}};
  for (const Json& row : member_of(answer, list.key)) {
    rows.push_back(rates.cells(row, top_row_name(list, row)));
  }
  rows.resize(std::min(rows.size(), 1 + rows_max));
  const Json& hidden = member_of(answer, "hidden");
  if (std::string_view(list.name) == "path" && std::ranges::any_of(hidden, [](const Json& sum) { return sum != 0; })) {
    rows.push_back(rates.cells(hidden, "(paths that this login may not list)"));
  }
  if (std::string_view(list.name) == "path") {  // Drop the two session columns, which do not apply to paths.
    for (std::vector<std::string>& row : rows) {
      row.erase(row.end() - 3, row.end() - 1);
    }
  }
  screen.print_table(std::move(rows));
}

// `is_frame` is set for the refreshing display, which must fit the terminal's height. Long lines are then truncated
// instead of wrapped.
void print_top(const ReportOptions& options, const Json& answer, bool is_frame) {
  const Screen screen(is_frame ? Screen::Overflow::shortened : Screen::Overflow::wrapped);
  const std::size_t lines = is_frame ? screen.lines() : 0;
  const Rates rates(answer);
  screen.print(fmt::format("{}, the last {} of the whole cluster, by {}", time_at(answer, "time_ms"),
                           duration_at(answer, "window_ms"), options.sort));
  screen.print_table({{"reads/s", "writes/s", "in/s", "out/s", "new/s", "resumed/s", "sum"},
                      rates.cells(member_of(answer, "total"), "all clients")});
  // Terminal lines in use: three printed above, one reserved for the sum of hidden paths, and one for the cursor.
  std::size_t used = 5;
  if (const std::string missing = text_at(answer, "unreachable"); !missing.empty() && lines > 0) {
    screen.print("These servers could not be asked: " + missing);
    ++used;
  }
  used += print_holds(screen, member_of(answer, "held"), is_frame ? 3 : SIZE_MAX);
  const std::vector<TopList> lists = chosen_lists(options, answer);
  const std::size_t fitting = std::max<std::size_t>((lines - std::min(lines, used)) / lists.size(), 3) - 2;
  for (const TopList& list : lists) {
    print_top_list(screen, list, answer, options.limit.value_or(lines == 0 ? top_rows_default : fitting));
  }
}

// Sleeps for `interval`, but returns true at once if the user types q. Keys are read only if this is the foreground
// job.
bool awaits_quit(std::chrono::seconds interval) {
  using Clock = std::chrono::steady_clock;
  const Clock::time_point end = Clock::now() + interval;
  bool is_quit = false;
  if (termios usual{}; ::tcgetpgrp(STDIN_FILENO) == ::getpgrp() && ::tcgetattr(STDIN_FILENO, &usual) == 0) {
    termios keys = usual;
    // Read Ctrl-C as an ordinary key, so that the terminal can be restored before the signal is raised.
    keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ISIG);
    keys.c_cc[VMIN] = 0;
    keys.c_cc[VTIME] = 1;
    int signal = 0;
    bool is_readable = ::tcsetattr(STDIN_FILENO, TCSANOW, &keys) == 0;
    while (is_readable && !is_quit && signal == 0 && Clock::now() < end) {
      cc_t key = 0;
      const ssize_t got = ::read(STDIN_FILENO, &key, 1);
      is_readable = got >= 0 && ::tcgetpgrp(STDIN_FILENO) == ::getpgrp();
      is_quit = key == 'q';
      for (const auto& [slot, meant] :
           {std::pair(VINTR, SIGINT), std::pair(VQUIT, SIGQUIT), std::pair(VSUSP, SIGTSTP)}) {
        signal = got == 1 && key == usual.c_cc[slot] ? meant : signal;
      }
    }
    (void)::tcsetattr(STDIN_FILENO, TCSANOW, &usual);
    if (signal != 0) {
      (void)::kill(0, signal);
    }
  }
  if (!is_quit) {
    std::this_thread::sleep_until(end);
  }
  return is_quit;
}

}  // namespace

int run_top(const ReportOptions& options) {
  const bool refreshes = stdout_is_terminal() && !options.as_json && !options.is_once;
  const ApiRequest request{.route = fmt::format("traffic?sort={}&depth={}&limit={}", options.sort, options.depth,
                                                options.limit.value_or(refreshes ? 100 : top_rows_default)),
                           .key = "total"};
  Result<ApiAnswer> answer = ask_any_admin("top", options.connection, request);
  if (!refreshes || !answer) {
    return print_answer("top", options, answer,
                        [&options](const Json& json) { print_top(options, json, /*is_frame=*/false); });
  }
  // Line wrapping is restored after each frame and echo stays on, so a signal leaves the terminal usable.
  while (true) {
    (void)write_stdout("\x1b[H\x1b[J\x1b[?7l");  // Home, erase, and do not wrap lines.
    if (answer) {
      print_top(options, answer->json, /*is_frame=*/true);
    }
    (void)write_stdout("\x1b[?7h");
    if (!answer) {
      print_line(answer.error().message + " (trying again)");
    }
    if (const zk::Result<void> flushed = flush_stdout(); !flushed) {
      return report_failure("top", flushed.error());
    }
    if (awaits_quit(std::chrono::seconds(options.interval_seconds))) {
      return 0;
    }
    answer = ask_any_admin("top", options.connection, request);
  }
}

}  // namespace quorate::cli::reports
