#pragma once

#include <string>
#include <string_view>

namespace quorate::http_api {

// The OpenAPI 3.0 description of api_routes() and their answers, as JSON.
[[nodiscard]] std::string openapi_document(std::string_view server_version);

}  // namespace quorate::http_api
