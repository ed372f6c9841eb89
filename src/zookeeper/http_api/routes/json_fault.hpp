#pragma once

#include <string>
#include <string_view>

namespace quorate::http_api {

// Explains why the body of a request could not be parsed. Returns a sentence that names a wrong encoding, or the line
// and column at which the JSON is broken. Returns "" if the body is blank or valid JSON.
[[nodiscard]] std::string json_fault(std::string_view body);

}  // namespace quorate::http_api
