// quorate why: asks a server's admin port why a session ended or the leader changed.

#include <CLI/CLI.hpp>
#include <cstdint>
#include <ctime>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "admin/cluster/leader_history.hpp"
#include "base/text.hpp"
#include "cli/backup/admin_port.hpp"
#include "cli/commands.hpp"
#include "cli/connect/flags.hpp"
#include "cli/connect/terminal.hpp"
#include "server/process/exit_codes.hpp"

namespace quorate::cli {

namespace {

using WhyJson = nlohmann::json;

constexpr std::size_t why_answer_bytes_max = 4U << 20;
constexpr std::size_t why_nesting_max = 64;

struct WhyOptions {
  ConnectionOptions connection;
  std::string session;
  std::size_t changes = 10;
  bool as_json = false;
};

struct WhyAnswer {
  std::string text;
  WhyJson json;
};

// Missing members and those of another type read as empty, so that no answer can make the library throw.
const WhyJson& member_of(const WhyJson& object, const char* name) {
  static const WhyJson none;
  const auto found = object.find(name);
  return found == object.end() ? none : *found;
}

std::string text_of(const WhyJson& value) {
  if (value.is_array()) {
    std::string list;
    for (const WhyJson& element : value) {
      append_item(list, element.is_array() ? "" : text_of(element));
    }
    return list;
  }
  return value.is_string() ? value.get<std::string>() : (value.is_number() ? value.dump() : "");
}

std::string text_at(const WhyJson& object, const char* name) {
  return text_of(member_of(object, name));
}

std::string duration_at(const WhyJson& object, const char* name) {
  const auto milliseconds = parse_number<std::uint64_t>(text_at(object, name));
  return milliseconds ? admin::duration_text(*milliseconds) : "";
}

std::string time_at(const WhyJson& object, const char* name) {
  const auto milliseconds = parse_number<std::uint64_t>(text_at(object, name));
  const auto seconds = static_cast<std::time_t>(milliseconds.value_or(0) / 1000);
  std::tm parts{};
  if (!milliseconds || ::gmtime_r(&seconds, &parts) == nullptr) {
    return {};
  }
  return fmt::format("{:%Y-%m-%d %H:%M:%S}.{:03} UTC", parts, *milliseconds % 1000);
}

// Without a quorum no server names its admin port, so those of `quorate up` are taken from its file. They get no
// password, because nothing confirms who listens there.
Result<backup::AdminPort> port_to_ask(const ClusterTarget& target, std::size_t position, std::string_view server) {
  Result<backup::AdminPort> port = backup::AdminPort::find(target, server);
  const std::vector<std::string_view> configured = split_nonempty(target.up_admin_ports(), ',');
  if (!port && port.error().code == ErrorCode::not_found && position < configured.size()) {
    return backup::AdminPort::without_login(target, configured[position]);
  }
  return port;
}

Result<WhyAnswer> ask_admin(Result<backup::AdminPort> port, const std::string& route) {
  Result<std::string> answer = port ? port->read_api(route, why_answer_bytes_max) : std::unexpected(port.error());
  if (!answer) {
    return std::unexpected(std::move(answer.error()));
  }
  std::string text = std::move(*answer);
  const auto is_shallow = [](int depth, WhyJson::parse_event_t, WhyJson&) {
    return std::cmp_less(depth, why_nesting_max);
  };
  WhyJson parsed = WhyJson::parse(text, is_shallow, false);
  if (!member_of(parsed, "unreachable").is_array() && text_at(parsed, "message").empty()) {
    return failure(ErrorCode::refused, "it does not serve /api/v1/: an older release, or admin.enableConsole=false");
  }
  if (!port->refusals().empty() && parsed.contains("message")) {
    parsed["message"] = fmt::format("{} ({})", text_at(parsed, "message"), port->refusals());
  } else if (!port->refusals().empty()) {
    report("why", port->refusals());
  }
  return WhyAnswer{.text = std::move(text), .json = std::move(parsed)};
}

// Any one member answers for all. But one that is cut off may not know a session, so the next is tried then too.
Result<WhyAnswer> ask_any_admin(const WhyOptions& options, const std::string& route) {
  const Result<ClusterTarget> target = backup::find_admin_target(options.connection);
  if (!target) {
    return std::unexpected(target.error());
  }
  std::string reasons = "no server answered:";
  std::string unknown;
  std::size_t position = 0;
  for (const std::string& server : backup::named_servers(*target)) {
    Result<WhyAnswer> answer = ask_admin(port_to_ask(*target, position++, server), route);
    if (answer ? !answer->json.contains("message") : answer.error().code == ErrorCode::invalid) {
      return answer;
    }
    const std::string why = answer ? text_at(answer->json, "message") : answer.error().message;
    unknown = answer && text_at(answer->json, "error") == "NoSession" ? why : unknown;
    reasons += fmt::format("{} {}: {}", reasons.ends_with(':') ? "" : ";", server, why);
  }
  return failure(ErrorCode::refused, unknown.empty() ? reasons : unknown);
}

void print_fact(std::string_view name, const std::string& value) {
  if (!value.empty()) {
    print_line(fmt::format("  {:<14}{}", fmt::format("{}:", name), value));
  }
}

void print_session(const WhyJson& answer) {
  const WhyJson& session = member_of(answer, "session");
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
  const std::string paths = text_at(session, "ephemerals");
  const std::string count = text_at(session, "ephemeral_count");
  const bool is_whole = std::to_string(member_of(session, "ephemerals").size()) == count;
  print_fact("Ephemerals",
             paths.empty() ? count : fmt::format("{}{}{}", count, is_whole ? ": " : ", including ", paths));
}

void print_leaders(const WhyJson& answer) {
  const std::string leader = text_at(answer, "leader");
  print_line(leader.empty() ? text_at(answer, "summary")
                            : fmt::format("Server {} is the leader in term {}. {}", leader, text_at(answer, "term"),
                                          text_at(answer, "summary")));
  for (const WhyJson& change : member_of(answer, "changes")) {
    const std::string time = time_at(change, "time_ms");
    const std::string gap = duration_at(change, "leaderless_ms");
    print_line("");
    print_line(fmt::format("Term {}: server {} was elected{}{}.", text_at(change, "term"), text_at(change, "leader"),
                           time.empty() ? "" : " at " + time,
                           gap.empty() ? "" : ", after " + gap + " without a leader"));
    print_line("  " + text_at(change, "reason"));
  }
}

int run_why(const WhyOptions& options, const std::string& route, void (*print)(const WhyJson&)) {
  const Result<WhyAnswer> answer = ask_any_admin(options, route);
  if (!answer) {
    report("why", answer.error().message);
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
    report("why", "the records of these servers are missing: " + missing);
  }
  return flushed ? 0 : report_failure("why", flushed.error());
}

std::string check_session_id(const std::string& text) {
  const bool is_id = text.starts_with("0x") ? parse_number<std::uint64_t>(text.substr(2), 16).has_value()
                                            : parse_number<std::int64_t>(text).has_value();
  return is_id ? "" : "a session id is 0x and up to 16 hexadecimal digits, or a decimal number";
}

}  // namespace

void add_why(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("why", "Explain why a session ended, or why the leader changed");
  command->require_subcommand(1);
  auto options = std::make_shared<WhyOptions>();
  CLI::App* session = command->add_subcommand("session", "Explain why a session ended, or show that it is alive");
  session->add_option("id", options->session, "The session id, such as 0x100000000000002")
      ->required()
      ->check(CLI::Validator(check_session_id, ""));
  session->callback(
      [options, &exit_code] { exit_code = run_why(*options, "session?id=" + options->session, print_session); });
  CLI::App* leader = command->add_subcommand("leader", "List the latest leader changes with their reasons");
  leader->add_option("--limit", options->changes, "How many changes to list")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1}, admin::LeaderHistory::changes_max).description(""));
  leader->callback([options, &exit_code] {
    exit_code = run_why(*options, fmt::format("leader/changes?limit={}", options->changes), print_leaders);
  });
  for (CLI::App* question : {session, leader}) {
    add_admin_flags(*question, options->connection);
    question->add_flag("--json", options->as_json, "Print the answer of the HTTP API");
  }
}

}  // namespace quorate::cli
