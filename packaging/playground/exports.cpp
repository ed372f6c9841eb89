// What the static playground's worker (console/src/play/worker.ts) calls in place of the routes of `quorate play`.

#include <string>
#include <string_view>
#include <utility>

#include "programs/cli/play/calls.hpp"

namespace quorate::cli::play {
namespace {

std::string last_answer;

Result<std::string> answer_call(std::string_view name, std::string_view body) {
  for (const Call& call : calls()) {
    if (call.name == name) {
      return call.answer(body);
    }
  }
  return failure(ErrorCode::not_found, "the lab has no call '" + std::string(name) + "'");
}

}  // namespace

// `name` is that of a Call. Returns false if the request was refused.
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
