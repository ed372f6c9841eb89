// quorate why and quorate sessions show: explain what happened to a session, or why the leader changed.

#include <fmt/format.h>
#include <string>
#include <string_view>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::cli::reports {

namespace {

void print_fact(std::string_view name, const std::string& value) {
  if (!value.empty()) {
    print_line(fmt::format("  {:<14}{}", fmt::format("{}:", name), value));
  }
}

void print_session(const Json& answer) {
  const Json& session = member_of(answer, "session");
  const std::string cause = text_at(session, "cause");
  const std::string_view verb = cause == "expired" ? "expired" : (cause == "closed" ? "was closed" : "was ended");
  print_line(fmt::format("Session {} {}. {}", text_at(session, "id"), cause.empty() ? "is alive" : verb,
                         text_at(session, "reason")));
  print_fact("Ended", time_at(session, "ended_ms"));
  print_fact(cause == "expired" ? "Silent since" : "Last heard", time_at(session, "last_heard_ms"));
  print_fact("Disconnected", time_at(session, "disconnected_ms"));
  print_fact("Server", text_at(session, "server"));
  print_fact("Client", text_at(session, "address"));
  print_fact("Identity", text_at(session, "identities"));
  print_fact("Timeout", duration_at(session, "timeout_ms"));
  const std::string paths = list_of(member_of(session, "ephemerals"), [](const Json& path) {
    return path.is_string() ? name_for_stdout(path.get<std::string>()) : "";
  });
  const std::string count = text_at(session, "ephemeral_count");
  const bool is_whole = std::to_string(member_of(session, "ephemerals").size()) == count;
  print_fact("Ephemerals",
             paths.empty() ? count : fmt::format("{}{}{}", count, is_whole ? ": " : ", including ", paths));
}

void print_leaders(const Json& answer) {
  const std::string leader = text_at(answer, "leader");
  print_line(leader.empty() ? text_at(answer, "summary")
                            : fmt::format("Server {} is the leader in term {}. {}", leader, text_at(answer, "term"),
                                          text_at(answer, "summary")));
  for (const Json& change : member_of(answer, "changes")) {
    const std::string time = time_at(change, "time_ms");
    const std::string gap = duration_at(change, "leaderless_ms");
    print_line("");
    print_line(fmt::format("Term {}: server {} was elected{}{}.", text_at(change, "term"), text_at(change, "leader"),
                           time.empty() ? "" : " at " + time,
                           gap.empty() ? "" : ", after " + gap + " without a leader"));
    print_line("  " + text_at(change, "reason"));
  }
  for (const Json& outage : member_of(answer, "outages")) {
    const std::string end = time_at(outage, "ended_ms");
    print_line("");
    print_line(fmt::format("Outage from {} until {}.", time_at(outage, "began_ms"), end.empty() ? "now" : end));
    print_line("  " + text_at(outage, "reason"));
  }
}

void print_session_details(const Json& answer) {
  print_session(answer);
  const Json& session = member_of(answer, "session");
  print_fact("Connected", time_at(session, "connected_ms"));
  print_fact("Packets", text_at(session, "packets"));
  print_fact("Watches", text_at(session, "watch_count"));
  for (const Json& watch : member_of(session, "watches")) {
    print_line(fmt::format("    {} ({})", name_for_stdout(text_at(watch, "path")), text_at(watch, "kind")));
  }
}

}  // namespace

int run_why_session(const ReportOptions& options) {
  return show_answer("why", options, {.route = "session?id=" + options.session, .key = "session"}, print_session);
}

int run_show_session(const ReportOptions& options) {
  return show_answer("sessions", options, {.route = "session?id=" + options.session, .key = "session"},
                     print_session_details);
}

int run_why_leader(const ReportOptions& options) {
  return show_answer("why", options,
                     {.route = fmt::format("leader/changes?limit={}", options.limit.value_or(10)), .key = "changes"},
                     print_leaders);
}

}  // namespace quorate::cli::reports
