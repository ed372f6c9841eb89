#pragma once

// Assertions that stay on in release builds. A violated invariant stops the process.

#include <source_location>
#include <string>
#include <string_view>

namespace quorate {

// Returns extra text for the report of a failed assertion, such as the simulator's seed and tick. It may be null.
using FailureContext = std::string (*)();
void set_failure_context(FailureContext context);

// Prints the reason and the source location on stderr, then aborts.
[[noreturn]] void fail(std::string_view why, std::source_location at = std::source_location::current());

// Aborts unless `holds` is true. Use it only to detect bugs. Report errors of input or the environment as a Result.
constexpr void ensure(bool holds, std::string_view why = {},
                      std::source_location at = std::source_location::current()) {
  if (!holds) [[unlikely]] {
    fail(why, at);
  }
}

}  // namespace quorate
