#include "programs/cli/play/calls.hpp"

#include <array>

#include "programs/cli/play/catalog.hpp"
#include "programs/cli/play/grading.hpp"
#include "programs/cli/play/replay.hpp"

namespace quorate::cli::play {
namespace {

template <auto Describe>
Result<std::string> answer_without_body(std::string_view /*body*/) {
  return Describe();
}

template <auto Work>
Result<std::string> answer_run_request(std::string_view body) {
  const Result<RunRequest> run = parse_run_request(body);
  return run ? Work(*run) : std::unexpected(run.error());
}

}  // namespace

std::span<const Call> calls() {
  static constexpr auto all = std::to_array<Call>({
      {.name = "protocols", .has_body = false, .answer = answer_without_body<describe_protocols>},
      {.name = "challenges", .has_body = false, .answer = answer_without_body<describe_challenges>},
      {.name = "trace", .answer = answer_run_request<trace_run>},
      {.name = "save", .answer = answer_run_request<save_run>},
      {.name = "search", .answer = answer_run_request<search_violation>},
      {.name = "grade", .answer = answer_grade_request},
      {.name = "history", .answer = answer_history_request},
  });
  return all;
}

}  // namespace quorate::cli::play
