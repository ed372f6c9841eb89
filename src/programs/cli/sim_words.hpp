#pragma once

// Formats the lines of a simulated run's trace as readable text. See docs/internals/formats/trace.md.

#include <string>
#include <string_view>

namespace quorate::cli {

// Returns a text such as "12.345678 s  server 2  commits up to 7". Input that is not a trace line is returned
// unchanged.
[[nodiscard]] std::string in_words(std::string_view trace_line);

}  // namespace quorate::cli
