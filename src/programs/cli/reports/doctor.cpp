// quorate doctor: prints the reports, the findings and the next step. The most severe finding determines the exit code.

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/reports/api.hpp"
#include "programs/cli/reports/commands.hpp"
#include "programs/cli/reports/doctor_clients.hpp"
#include "programs/cli/reports/doctor_reports.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/admin/doctor/finding_kinds.hpp"
#include "zookeeper/admin/doctor/findings.hpp"
#include "zookeeper/recovery/report_text.hpp"

namespace quorate::cli::reports {
namespace {

// These are documented in docs/exit-codes.md.
constexpr int exit_warning = 26;
constexpr int exit_critical = 27;

// Rejects unknown ids in --ignore. An id that occurs in the answer is accepted too, because the server may be newer.
Result<ApiAnswer> with_known_ids(Result<ApiAnswer> answer, const ReportOptions& options) {
  const auto finding_ids = std::views::transform(admin::finding_kinds, &admin::FindingKind::id);
  for (const std::string& id : options.ignored) {
    const auto has_id = [&id](const Json& finding) { return text_at(finding, "id") == id; };
    if (answer && std::ranges::find(finding_ids, id) == finding_ids.end() &&
        std::ranges::none_of(member_of(answer->json, "findings"), has_id)) {
      return failure(ErrorCode::invalid, fmt::format("--ignore: there is no finding '{}'; the ids are {}", id,
                                                     fmt::join(finding_ids, ", ")));
    }
  }
  return answer;
}

std::ptrdiff_t count_findings(const Json& answer, std::string_view severity) {
  return std::ranges::count_if(member_of(answer, "findings"),
                               [severity](const Json& finding) { return text_at(finding, "severity") == severity; });
}

void print_indented(std::string_view text) {
  for (const std::string_view line : split_nonempty(text, '\n')) {
    const std::string indented = fmt::format("    {}", line);
    // A line that is indented already may be a command, which has to stay whole.
    const std::string lines = line.starts_with(' ') ? indented : wrap_line(indented, 80, 4);
    for (const std::string_view each : split_nonempty(lines, '\n')) {
      print_line(each);
    }
  }
}

void print_findings(const Json& answer) {
  for (const Json& finding : member_of(answer, "findings")) {
    print_line(fmt::format("{} {}", upper(text_at(finding, "severity")), text_at(finding, "id")));
    print_indented(text_at(finding, "problem"));
    print_indented("Next step: " + text_at(finding, "next_step"));
    print_line("");
  }
  std::string counts;
  for (const auto& [severity, name] :
       {std::pair("critical", "critical finding"), std::pair("warning", "warning"), std::pair("note", "note")}) {
    if (const std::ptrdiff_t count = count_findings(answer, severity); count > 0) {
      append_item(counts, fmt::format("{} {}{}", count, name, count == 1 ? "" : "s"));
    }
  }
  const std::string members = text_at(answer, "members");
  if (member_of(answer, "survives").is_string() && members != "1" && count_findings(answer, "critical") == 0) {
    print_line(text_at(answer, "survives"));
  }
  print_line(fmt::format("{} in a cluster of {} member{}", counts.empty() ? "OK: no findings" : counts, members,
                         members == "1" ? "" : "s"));
}

void print_advice(const recovery::Advice& advice) {
  if (advice.instructions.empty()) {
    if (!advice.reason.empty()) {
      print_line("");
      print_indented(advice.reason);
    }
    return;
  }
  print_line("");
  print_line(fmt::format("NEXT STEP {}", advice.id));
  print_indented(advice.reason);
  print_indented("It loses: " + (advice.loss.empty() ? "Nothing." : advice.loss));
  for (const recovery::Instruction& each : advice.instructions) {
    print_line("");
    print_indented(each.text);
    if (!each.command.empty()) {
      print_line("        " + each.command);
    }
  }
}

// Adds the reports and the next step to the server's answer. If no server has answered, it builds the answer locally.
ApiAnswer complete_answer(Examination& found, const recovery::Advice& advice, const server::ConfigReading* local) {
  if (found.answer.is_null()) {
    const bool lacks_times = storage::lacks_creation_times(local->config.data_directory);
    found.answer =
        parse_answer(admin::doctor_json(local->config.node, net::wall_now(), found.reports, lacks_times).finish());
    found.answer["unreachable"] = Json::array();  // No member was asked for its records.
  }
  if (!found.reports.empty()) {
    JsonWriter json;
    recovery::write_reports(json, found.reports);
    recovery::write_advice(json, advice);
    found.answer.update(parse_answer(json.finish()));
  }
  return {.json = std::move(found.answer)};
}

// Returns those members without an answer that the table does not show either. A member that waits sends only its row.
Json members_without_row(const Json& answer, const formats::ServerReports& reports) {
  Json missing = Json::array();
  const std::string listed = text_at(answer, "unreachable");
  for (const std::string_view field : split_nonempty(listed, ',')) {
    const std::string server(trimmed(field));
    if (std::ranges::none_of(reports, [&server](const formats::ServerReport& each) {
          return std::to_string(raw(each.server)) == server && each.state != formats::ServerReport::State::not_seen;
        })) {
      missing.push_back(server);
    }
  }
  return missing;
}

Result<Examination> examine_with(const ReportOptions& options, const server::ConfigReading* local) {
  if (local == nullptr || local->is_usable()) {
    Result<Examination> found = examine(options, local == nullptr ? nullptr : &local->config);
    if (!found && found.error().code == ErrorCode::refused) {
      found.error().message += found.error().message.ends_with('.') ? "" : ".";
      found.error().message += " On a server's host, --config FILE also works while it is stopped";
    }
    return found;
  }
  return failure(ErrorCode::invalid,
                 server::describe(*std::ranges::find(local->findings, server::Finding::Severity::error,
                                                     &server::Finding::severity)));
}

}  // namespace

int run_doctor(const ReportOptions& options, const server::ConfigReading* local) {
  Result<Examination> found = examine_with(options, local);
  if (!found) {
    return print_answer("doctor", options, std::unexpected(found.error()), print_findings);
  }
  if (std::ranges::count(options.ignored, "client_refused") == 0) {
    try_members_as_client(options.connection, *found);
  }
  const formats::ServerReports& reports = found->reports;
  const recovery::Advice advice =
      reports.empty()
          ? recovery::Advice{}
          : recovery::advise(reports, recovery::next_step(reports, found->invocation.said), found->invocation);
  const auto print = [&](const Json& json) {
    if (!reports.empty()) {
      print_table(recovery::table_of(reports));
      print_line("");
    }
    print_findings(json);
    print_advice(advice);
  };
  Result<ApiAnswer> answer = with_known_ids(complete_answer(*found, advice, local), options);
  if (answer) {
    Json kept = Json::array();
    for (const Json& finding : member_of(answer->json, "findings")) {
      if (std::ranges::count(options.ignored, text_at(finding, "id")) == 0) {
        kept.push_back(finding);
      }
    }
    answer->json["findings"] = std::move(kept);
    answer->text = answer->json.dump(2, ' ', /*ensure_ascii=*/true);
    answer->json["unreachable"] = members_without_row(answer->json, reports);  // --json keeps the full list.
  }
  if (const int code = print_answer("doctor", options, answer, print); code != 0) {
    return code;
  }
  return count_findings(answer->json, "critical") > 0
             ? exit_critical
             : (count_findings(answer->json, "warning") > 0 ? exit_warning : 0);
}

}  // namespace quorate::cli::reports
