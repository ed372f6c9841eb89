#include "support/base/ensure.hpp"

#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace quorate {
namespace {

std::atomic<FailureContext> failure_context = nullptr;

}  // namespace

void set_failure_context(FailureContext context) {
  failure_context = context;
}

void fail(std::string_view why, std::source_location at) {
  std::fprintf(stderr, "assertion failed: %.*s\n  at %s:%u in %s\n", static_cast<int>(why.size()), why.data(),
               at.file_name(), static_cast<unsigned>(at.line()), at.function_name());
  std::fflush(stderr);
  // The callback may itself fail on the broken state, so it runs last, and only once.
  if (const FailureContext context = failure_context.exchange(nullptr); context != nullptr) {
    std::fputs(context().c_str(), stderr);
    std::fflush(stderr);
  }
  std::abort();
}

}  // namespace quorate
