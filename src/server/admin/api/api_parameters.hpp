#pragma once

// What a route under /api/v1/ takes, and the check that a request gives nothing else. A parameter that nobody reads is
// dangerous: a delete with an ignored dry_run deletes.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "net/http/message.hpp"

namespace quorate::server {

// One parameter of a route, for the check of requests and for the OpenAPI description. All texts are literals.
struct ApiParameter {
  enum class Kind : std::uint8_t { text, integer, flag };

  [[nodiscard]] static ApiParameter text(std::string_view name, std::string_view about);
  // `choices` are separated by spaces, and the first one is the default.
  [[nodiscard]] static ApiParameter choice(std::string_view name, std::string_view choices, std::string_view about);
  // In JSON also a string.
  [[nodiscard]] static ApiParameter integer(std::string_view name, std::int64_t min, std::int64_t max,
                                            std::string_view about);
  // An integer that answers give as a string, because ids exceed what many parsers keep exact.
  [[nodiscard]] static ApiParameter id(std::string_view name, std::int64_t min, std::int64_t max,
                                       std::string_view about);
  [[nodiscard]] static ApiParameter flag(std::string_view name, std::string_view about);

  // A required text that is missing is the handler's to refuse, like one that is no path or no ACL.
  [[nodiscard]] ApiParameter required() const;
  [[nodiscard]] ApiParameter by_default(std::string_view value) const;
  // These two name the combinations in which the route would ignore it. `other` is "NAME" or "NAME=VALUE".
  [[nodiscard]] ApiParameter only_with(std::string_view other) const;
  [[nodiscard]] ApiParameter not_with(std::string_view other) const;
  // With this value it counts as absent in combinations.
  [[nodiscard]] ApiParameter off_at(std::string_view value) const;

  std::string_view name;
  std::string_view about;
  Kind kind = Kind::text;
  bool is_id = false;
  bool is_required = false;
  std::int64_t min = 0;
  std::int64_t max = 0;
  std::string_view choices = {};
  std::string_view fallback = {};
  std::string_view neutral = {};
  std::string_view needed = {};
  std::string_view excluded = {};
};
using ApiParameters = std::vector<ApiParameter>;

// The parameters of `request` as text: the query of a GET, or the members of a POST's JSON object that are not null,
// and then the defaults of the others.
// Errors: invalid, with a message that names the wrong parameter and those that the route takes.
[[nodiscard]] Result<std::vector<net::http::Field>> read_parameters(const net::http::Request& request,
                                                                    std::span<const ApiParameter> declared);

// Decimal, or 0x and up to 16 hexadecimal digits as hex_id() writes them.
[[nodiscard]] std::optional<std::int64_t> parse_api_integer(std::string_view text);

}  // namespace quorate::server
