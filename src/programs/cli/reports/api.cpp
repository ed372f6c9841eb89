#include "programs/cli/reports/api.hpp"

#include <cstdint>
#include <fmt/format.h>
#include <utility>

#include "programs/cli/admin_client/admin_port.hpp"
#include "programs/cli/connect/table.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "support/net/time_text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"

namespace quorate::cli::reports {
namespace {

constexpr std::size_t answer_bytes_max = 32U << 20;
constexpr std::size_t answer_nesting_max = 64;

std::string text_of(const Json& value) {
  if (value.is_array()) {
    return list_of(value, [](const Json& element) { return element.is_array() ? "" : text_of(element); });
  }
  return value.is_string() ? value.get<std::string>() : (value.is_number() ? value.dump() : "");
}

Result<ApiAnswer> ask_admin(std::string_view command, Result<backup::AdminPort> port, const ApiRequest& request) {
  Result<std::string> answer =
      port ? port->call_api(request.route, request.body, answer_bytes_max) : std::unexpected(port.error());
  if (!answer) {
    return std::unexpected(std::move(answer.error()));
  }
  std::string text = std::move(*answer);
  Json parsed = parse_answer(text);
  if (member_of(parsed, request.key).is_null() && text_at(parsed, "message").empty()) {
    return failure(ErrorCode::refused, "it does not serve /api/v1/: it is ZooKeeper, or has admin.enableConsole=false");
  }
  if (!port->refusals().empty() && parsed.contains("message")) {
    parsed["message"] = fmt::format("{} ({})", text_at(parsed, "message"), port->refusals());
  } else if (!port->refusals().empty()) {
    report(command, port->refusals());
  }
  return ApiAnswer{.text = std::move(text), .json = std::move(parsed)};
}

// One member is normally enough, because each can answer for the whole cluster. An error such as NoSession may only
// mean that the member is partitioned, so the next member is tried after an error too.
Result<ApiAnswer> ask_in_turn(std::string_view command, const ClusterTarget& target, const ApiRequest& request,
                              bool& was_unavailable) {
  std::string reasons = "no server answered:";
  std::string common;  // An error that is not about one server, and says more than the list of reasons.
  for (const std::string& server : backup::named_servers(target)) {
    Result<ApiAnswer> answer = ask_admin(command, backup::AdminPort::find(target, server), request);
    if (answer ? !answer->json.contains("message") : answer.error().code == ErrorCode::invalid) {
      return answer;
    }
    const std::string why = answer ? text_at(answer->json, "message") : answer.error().message;
    const std::string code = answer ? text_at(answer->json, "error") : "";
    if (code == "LoginRequired" && !why.contains("certificate") && !why.contains("SASL")) {
      common = why + " Use --auth USER:PASSWORD.";
      if (request.body) {
        break;
      }
    }
    if (request.body && (code == "Timeout" || code == "NoAuth")) {  // Another server would not do better.
      return failure(ErrorCode::refused, why);
    }
    was_unavailable = was_unavailable || code == "Unavailable";
    common = code == "NoSession" ? why : common;
    reasons += fmt::format("{} {}: {}", reasons.ends_with(':') ? "" : ";", server, why);
  }
  return failure(ErrorCode::refused, common.empty() ? reasons : common);
}

}  // namespace

// Reports are needed most during an outage, so a read that no server can confirm is repeated without that demand.
Result<ApiAnswer> ask_any_admin(std::string_view command, const ConnectionOptions& connection,
                                const ApiRequest& request) {
  const Result<ClusterTarget> target = backup::find_admin_target(connection);
  if (!target) {
    return std::unexpected(target.error());
  }
  bool was_unavailable = false;
  Result<ApiAnswer> answer = ask_in_turn(command, *target, request, was_unavailable);
  const std::string_view name = std::string_view(request.route).substr(0, request.route.find('?'));
  if (answer || !was_unavailable || (name != "locks" && name != "session" && name != "sessions")) {
    return answer;
  }
  const ApiRequest local{.route = request.route + (request.route.contains('?') ? "&" : "?") + "read_level=session",
                         .key = request.key};
  return ask_in_turn(command, *target, local, was_unavailable);
}

int print_answer(std::string_view command, const ReportOptions& options, const Result<ApiAnswer>& answer,
                 const std::function<void(const Json&)>& print) {
  if (!answer) {
    report(command, answer.error().message);
    const bool is_usage = answer.error().code == ErrorCode::invalid;
    return static_cast<int>(is_usage ? server::ExitCode::invalid_config : server::ExitCode::unexpected);
  }
  if (options.as_json) {
    print_line(std::string_view(answer->text).substr(0, answer->text.rfind('}') + 1), Lines::keep);
  } else {
    print(answer->json);
  }
  const zk::Result<void> flushed = flush_stdout();
  if (const std::string missing = text_at(answer->json, "unreachable"); !missing.empty() && !options.as_json) {
    report(command, "the records of these servers are missing: " + missing);
  }
  return flushed ? 0 : report_failure(command, flushed.error());
}

int show_answer(std::string_view command, const ReportOptions& options, const ApiRequest& request,
                const std::function<void(const Json&)>& print) {
  return print_answer(command, options, ask_any_admin(command, options.connection, request), print);
}

// The library could limit the nesting with a callback, but then takes quadratic time for a list of objects.
Json parse_answer(const std::string& text) {
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size() && depth <= answer_nesting_max; ++at) {
    const char each = text[at];
    at += is_in_string && each == '\\' ? 1U : 0U;
    is_in_string = is_in_string != (each == '"');
    depth += !is_in_string && (each == '[' || each == '{') ? 1U : 0U;
    depth -= !is_in_string && (each == ']' || each == '}') ? 1U : 0U;
  }
  return depth <= answer_nesting_max ? Json::parse(text, nullptr, false) : Json(Json::value_t::discarded);
}

const Json& member_of(const Json& object, const char* name) {
  static const Json none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::string text_at(const Json& object, const char* name) {
  return text_of(member_of(object, name));
}

std::string duration_at(const Json& object, const char* name) {
  const auto milliseconds = parse_number<std::uint64_t>(text_at(object, name));
  return milliseconds ? admin::duration_text(*milliseconds) : "";
}

std::string time_at(const Json& object, const char* name) {
  const auto milliseconds = parse_number<std::uint64_t>(text_at(object, name));
  if (!milliseconds) {
    return {};
  }
  return fmt::format("{}.{:03} UTC", net::utc_text(WallTime{static_cast<std::int64_t>(*milliseconds)}, "%F %T"),
                     *milliseconds % 1000);
}

void print_table(std::vector<std::vector<std::string>> rows) {
  for (std::vector<std::string>& row : rows) {
    for (std::string& cell : row) {
      cell = cell.empty() ? "-" : escape_controls(for_stdout(cell));
    }
  }
  for (const std::string& line : table_lines(rows, {.width_max = 48})) {
    print_line(line);
  }
}

}  // namespace quorate::cli::reports
