// quorate locks: who holds each lock and election, and who waits.

#include <cctype>
#include <fmt/format.h>
#include <string>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/text.hpp"
#include "zookeeper/dump/notation.hpp"

namespace quorate::cli::reports {
namespace {

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    encoded += std::isalnum(byte) != 0 || c == '/' ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

// Converts the fencing token (a czxid) from the API's hexadecimal to decimal, to match QUORATE_FENCE and `lock
// --status`.
std::string fence_cell(const Json& contender) {
  const std::string fence = text_at(contender, "fence");
  const auto number = fence.starts_with("0x") ? parse_number<std::uint64_t>(fence.substr(2), 16) : std::nullopt;
  return number ? std::to_string(*number) : "";
}

void print_lock(const Json& lock) {
  const std::string kind = text_at(lock, "kind");
  const Json& contenders = member_of(lock, "contenders");
  const std::size_t total = parse_number<std::size_t>(text_at(lock, "total")).value_or(0);
  print_line(fmt::format("{} ({}, {} contender{})", name_for_stdout(text_at(lock, "path")),
                         kind == "read_write_lock" ? "read-write lock" : kind, total, total == 1 ? "" : "s"));
  std::vector<std::vector<std::string>> rows{{"  state", "session", "fence", "age", "layout", "identifier"}};
  std::string libraries;
  for (const Json& contender : contenders) {
    const char* const state =
        member_of(contender, "holds") != true ? "waits" : (kind == "election" ? "leads" : "holds");
    const char* const side = member_of(contender, "shared") == true ? " to read" : " to write";
    rows.push_back({fmt::format("  {}{}", state, kind == "read_write_lock" ? side : ""), text_at(contender, "session"),
                    fence_cell(contender), duration_at(contender, "age_ms"), text_at(contender, "library"),
                    member_of(contender, "readable") == true ? text_at(contender, "identifier") : "(no access)"});
    append_item(libraries, text_at(contender, "library"));
  }
  print_table(std::move(rows));
  if (total > contenders.size()) {
    print_line(fmt::format("  ... and {} more; --limit lists up to 1000", total - contenders.size()));
  }
  if (libraries.contains("curator") && libraries.contains("kazoo")) {
    print_line("  Curator and kazoo share this path. By default they do not wait for each other.");
  }
}

void print_locks(const Json& answer) {
  const Json& locks = member_of(answer, "locks");
  bool is_first = true;
  for (const Json& lock : locks) {
    if (!std::exchange(is_first, false)) {
      print_line("");
    }
    print_lock(lock);
  }
  if (locks.empty()) {
    report("locks", "nobody holds a lock or leads an election among the znodes that you may read");
  }
  if (member_of(answer, "complete") == false) {
    report("locks", "a limit was reached, so some locks may be missing; name a path to narrow the list");
  }
  if (member_of(answer, "stale") == true) {
    report("locks", "this server has no leader or is catching up, so the list may be out of date");
  }
}

}  // namespace

int run_locks(const ReportOptions& options) {
  if (const zk::Result<void> valid = dump::check_path(options.path); !valid) {
    return report_failure("locks", valid.error());
  }
  const std::string route = fmt::format("locks?path={}&exact={}&limit={}", percent_encoded(options.path),
                                        options.is_exact, options.limit.value_or(10));
  return show_answer("locks", options, {.route = route, .key = "locks"}, print_locks);
}

}  // namespace quorate::cli::reports
