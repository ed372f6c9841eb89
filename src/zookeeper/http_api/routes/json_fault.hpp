#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::http_api {

// JSON text in which each run of white space outside of strings is one space. The parser remembers white space, and
// spells out each line end in the message of an error, which takes seconds for a few megabytes.
struct SqueezedJson {
  // It stops when `text` has `bytes_max` bytes.
  explicit SqueezedJson(std::string_view json, std::size_t bytes_max = std::string_view::npos);

  std::string text;
  std::size_t source_bytes = 0;  // How much of the original it stands for.
};

// Explains why the body of a request could not be parsed. Returns a sentence with the line and column at which it is
// not UTF-8 or not JSON. Returns "" if the body is blank or valid JSON.
[[nodiscard]] std::string json_fault(std::string_view body);

}  // namespace quorate::http_api
