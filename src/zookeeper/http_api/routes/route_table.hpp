#pragma once

// The routes under /api/v1/. Requests are checked against this table, and the OpenAPI description is made from it.

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

#include "zookeeper/http_api/routes/api_parameters.hpp"
#include "zookeeper/http_api/routes/refusal.hpp"

namespace quorate::http_api {

inline constexpr std::string_view api_prefix = "/api/v1/";

// How much the servers keep or report of their load, their leader changes and their sessions.
inline constexpr std::size_t load_seconds_max = 300;
inline constexpr std::size_t leader_changes_max = 64;
inline constexpr std::size_t session_rows_max = 200;

// All texts are literals.
struct ApiRoute {
  [[nodiscard]] bool takes(std::string_view parameter) const {
    return std::ranges::count(parameters, parameter, &ApiParameter::name) > 0;
  }

  std::string_view name;  // The path after api_prefix.
  bool is_post = false;
  std::string_view summary;
  std::string_view answer;  // The name of one of answer_schemas().
  ApiParameters parameters = {};
  std::string_view details = {};
  Access access = Access::znodes;
  std::string_view group = {};
  bool is_data = false;  // Applications call it at any rate, so only the caps limit it, as on the client port.
};

[[nodiscard]] std::span<const ApiRoute> api_routes();

// Returns null if no route has that name. `prefers_post` matters only if a GET and a POST route share the name.
[[nodiscard]] const ApiRoute* find_api_route(std::string_view name, bool prefers_post);

// Returns the methods of an existing route, as the header Allow lists them.
[[nodiscard]] std::string_view allowed_methods(std::string_view name);

}  // namespace quorate::http_api
