#pragma once

// The routes under /api/v1/. Requests are checked against this table, and the OpenAPI description is made from it.

#include <span>
#include <string_view>

#include "server/admin/api/api_parameters.hpp"
#include "server/admin/http/login_rules.hpp"

namespace quorate::server {

inline constexpr std::string_view api_prefix = "/api/v1/";

// All texts are literals.
struct ApiRoute {
  std::string_view name;  // After the prefix.
  bool is_post = false;
  std::string_view summary;
  std::string_view answer;  // The name of one of answer_schemas().
  ApiParameters parameters = {};
  std::string_view details = {};
  Access access = Access::znodes;
  std::string_view group = {};
};

[[nodiscard]] std::span<const ApiRoute> api_routes();

// Null if no route has that name. The method decides only between two routes of one name.
[[nodiscard]] const ApiRoute* find_api_route(std::string_view name, bool prefers_post);

}  // namespace quorate::server
