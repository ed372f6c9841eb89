// What the static playground's worker (console/src/play/worker.ts) calls in place of the routes of `quorate play`.

#include <string>
#include <string_view>
#include <utility>

#include "cli/play/catalog.hpp"
#include "cli/play/replay.hpp"

namespace quorate::cli::play {
namespace {

std::string last_answer;

Result<std::string> answer_call(std::string_view name, std::string_view body) {
  if (name == "protocols") {
    return describe_protocols();
  }
  const Result<RunRequest> run = parse_run_request(body);
  if (!run) {
    return std::unexpected(run.error());
  }
  return name == "trace" ? trace_run(*run) : name == "save" ? save_run(*run) : search_violation(*run);
}

}  // namespace

// `name` is the last part of the route: protocols, trace, save or search. Returns false if the request was refused.
extern "C" bool quorate_call(const char* name, const char* body) {
  Result<std::string> answer = answer_call(name, body);
  last_answer = answer ? std::move(*answer) : answer.error().message;
  return answer.has_value();
}

// The answer to the last call, or its error message. It is valid until the next call.
extern "C" const char* quorate_answer() {
  return last_answer.c_str();
}

}  // namespace quorate::cli::play
