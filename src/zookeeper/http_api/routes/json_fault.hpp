#pragma once

#include <string>
#include <string_view>

namespace quorate::http_api {

// Explains why the body of a request could not be parsed. Returns a sentence with the line and column at which it is
// not UTF-8 or not JSON. Returns "" if the body is blank or valid JSON.
[[nodiscard]] std::string json_fault(std::string_view body);

}  // namespace quorate::http_api
