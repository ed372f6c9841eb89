#include "programs/cli/play/grading.hpp"

#include <array>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "simulation/lab/challenges/grade.hpp"

namespace quorate::cli::play {
namespace {

Result<std::string> required_request_text(const nlohmann::json& request, const std::string& key) {
  const auto found = request.find(key);
  if (found == request.end() || !found->is_string()) {
    return lab::invalid(fmt::format("the request must be a JSON object with the string `{}`", key));
  }
  std::string text = found->get<std::string>();
  if (text.size() > lab::answer_bytes_max) {
    return lab::invalid(fmt::format("the {} has more than {} bytes", key, lab::answer_bytes_max));
  }
  return text;
}

Result<sim::History> requested_history(const nlohmann::json& request) {
  const bool is_named = request.contains("name");
  const Result<std::string> given = required_request_text(request, is_named ? "name" : "text");
  if (!given) {
    return std::unexpected(given.error());
  }
  if (!is_named) {
    return lab::read_history(*given);
  }
  const auto text = lab::built_in_history(*given);
  return text ? lab::read_history(*text) : lab::invalid(fmt::format("there is no built-in history '{}'", *given));
}

lab::Fields describe_operation(const sim::History& history, const sim::Operation& operation) {
  using Kind = sim::Operation::Kind;
  static constexpr std::array<std::string_view, 3> kinds = {"read", "write", "cas"};
  static constexpr std::array<std::string_view, 3> outcomes = {"unknown", "done", "failed"};
  lab::Fields fields;
  fields.add("client", std::to_underlying(operation.client)).add("key", history.key_name(operation.key));
  fields.add("kind", kinds.at(std::to_underlying(operation.kind)));
  fields.add("outcome", outcomes.at(std::to_underlying(operation.outcome)));
  fields.add("value", operation.kind == Kind::read ? operation.result : operation.value);
  if (operation.kind == Kind::compare_and_set) {
    fields.add("expected", operation.expected).add("swapped", operation.result == 1);
  }
  fields.add("invoked", operation.invoked);
  if (operation.returned != sim::never) {
    fields.add("returned", operation.returned);
  }
  fields.add("text", sim::describe(history, operation));
  return fields;
}

}  // namespace

Result<std::string> answer_grade_request(std::string_view body) {
  const nlohmann::json request = nlohmann::json::parse(body, nullptr, false);
  const auto name = required_request_text(request, "challenge");
  const auto answer = required_request_text(request, "answer");
  if (!name || !answer) {
    return std::unexpected(name ? answer.error() : name.error());
  }
  const auto challenge = lab::find_challenge(*name);
  if (!challenge) {
    return std::unexpected(challenge.error());
  }
  const lab::Grade grade = lab::grade_answer(**challenge, *answer, {});
  std::vector<lab::Fields> goals(grade.goals_met.size());
  for (std::size_t index = 0; index < goals.size(); ++index) {
    const bool is_met = grade.goals_met[index];
    goals[index].add("text", (*challenge)->goals[index].text).add("met", is_met);
  }
  lab::Fields fields;
  fields.add("solved", grade.is_solved).add("verdict", grade.verdict).add("goals", goals);
  fields.add("faults", grade.attempt ? grade.attempt->faults() : 0);
  if (grade.missed_at) {
    fields.add("missed_at", lab::Fields().add("step", grade.missed_at->step).add("us", grade.missed_at->time));
  }
  return fields.add("scenario", grade.attempt ? grade.attempt->save() : "").json();
}

Result<std::string> answer_history_request(std::string_view body) {
  const Result<sim::History> history = requested_history(nlohmann::json::parse(body, nullptr, false));
  if (!history) {
    return std::unexpected(history.error());
  }
  std::vector<lab::Fields> operations;
  for (const sim::Operation& operation : history->operations()) {
    operations.push_back(describe_operation(*history, operation));
  }
  std::vector<lab::Fields> models;
  for (const lab::ModelVerdict& found : lab::check_models(*history)) {
    models.emplace_back().add("name", found.model).add("verdict", found.verdict).add("reason", found.reason);
  }
  return lab::Fields().add("text", sim::describe(*history)).add("operations", operations).add("models", models).json();
}

}  // namespace quorate::cli::play
