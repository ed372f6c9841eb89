// quorate sessions: the live sessions, the ended ones, and ending one.

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "support/base/json_writer.hpp"
#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"

namespace quorate::cli::reports {
namespace {

std::string identity_cell(const Json& session) {
  const Json& identities = member_of(session, "identities");
  if (identities.is_null()) {
    return "hidden";
  }
  return identities.empty() && !text_at(session, "address").empty() ? "anonymous" : text_at(session, "identities");
}

// Formats the age of a timestamp in whole seconds, by the clock of the server that answered.
std::string age_cell(const Json& answer, const Json& session, const char* name) {
  const auto now = parse_number<std::uint64_t>(text_at(answer, "time_ms"));
  const auto then = parse_number<std::uint64_t>(text_at(session, name));
  return now && then ? fmt::format("{} s ago", (*now - std::min(*now, *then)) / 1000) : "";
}

void print_live_sessions(const Json& answer) {
  std::vector<std::vector<std::string>> rows{{"session", "state", "server", "client", "ephemerals", "watches",
                                              "timeout", "connected", "last heard", "identity"}};
  for (const Json& session : member_of(answer, "sessions")) {
    rows.push_back({text_at(session, "id"), text_at(session, "state"), text_at(session, "server"),
                    text_at(session, "address"), text_at(session, "ephemeral_count"), text_at(session, "watch_count"),
                    duration_at(session, "timeout_ms"), age_cell(answer, session, "connected_ms"),
                    age_cell(answer, session, "last_heard_ms"), identity_cell(session)});
  }
  print_table(std::move(rows));
  const std::string hold = hex_id(raw(replica::lock_hold_session));
  for (const Json& session : member_of(answer, "sessions")) {
    if (text_at(session, "id") == hold) {
      report("sessions",
             fmt::format("{0} is no client, but the hold on locks after a recovery: creates of ephemeral znodes wait "
                         "until it expires by itself, after its timeout. If all clients of the old cluster have "
                         "stopped, an operator can lift it with quorate sessions end {0}",
                         hold));
    }
  }
  if (!text_at(answer, "next").empty()) {
    report("sessions", fmt::format("the cluster has {} sessions; --limit lists more", text_at(answer, "total")));
  }
}

void print_ended_sessions(const Json& answer) {
  std::vector<std::vector<std::string>> rows{{"session", "ended", "cause", "client", "ephemerals", "identity", "why"}};
  for (const Json& session : member_of(answer, "sessions")) {
    rows.push_back({text_at(session, "id"), time_at(session, "ended_ms"), text_at(session, "cause"),
                    text_at(session, "address"), text_at(session, "ephemeral_count"), identity_cell(session),
                    text_at(session, "reason")});
  }
  print_table(std::move(rows));
}

// Fetches the live sessions page by page, and merges them into one answer with the format of a single page.
Result<ApiAnswer> ask_for_live_sessions(const ReportOptions& options) {
  constexpr std::size_t pages_max = 10'000;
  const std::size_t limit = options.limit.value_or(10'000);
  Json sessions = Json::array();
  std::string after;
  for (std::size_t pages = 1;; ++pages) {
    const std::string route =
        fmt::format("sessions?limit={}{}{}", std::min(limit - sessions.size(), admin::report_rows_max),
                    options.server ? fmt::format("&server={}", *options.server) : "", after);
    Result<ApiAnswer> page = ask_any_admin("sessions", options.connection, {.route = route, .key = "sessions"});
    if (!page) {
      return page;
    }
    std::ranges::copy(member_of(page->json, "sessions"), std::back_inserter(sessions));
    const std::string next = text_at(page->json, "next");
    if (!next.starts_with("0x") || !parse_number<std::uint64_t>(next.substr(2), 16) || sessions.size() >= limit ||
        pages == pages_max) {
      page->json["sessions"] = std::move(sessions);
      page->text = page->json.dump(2, ' ', /*ensure_ascii=*/true);
      return page;
    }
    after = "&after=" + next;
  }
}

}  // namespace

int run_sessions(const ReportOptions& options) {
  if (!options.is_ended) {
    return print_answer("sessions", options, ask_for_live_sessions(options), print_live_sessions);
  }
  const std::string route = fmt::format("sessions/ended?limit={}&closed={}",
                                        std::min<std::size_t>(options.limit.value_or(50), 100), options.with_closed);
  return show_answer("sessions", options, {.route = route, .key = "sessions"}, print_ended_sessions);
}

int run_end_session(const ReportOptions& options) {
  const ApiRequest request{
      .route = "session/end", .key = "id", .body = json_line().field("id", options.session).finish()};
  return show_answer("sessions", options, request, [](const Json& answer) {
    print_line(fmt::format("Session {} was ended, and its ephemeral znodes are deleted.", text_at(answer, "id")));
  });
}

}  // namespace quorate::cli::reports
