#pragma once

// Declares the parameters of the routes under /api/v1/, and rejects requests with any others. Ignoring a parameter is
// dangerous: a delete that ignored dry_run would really delete.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/http/message.hpp"

namespace quorate::http_api {

// One parameter of a route, for the check of requests and for the OpenAPI description. All texts are literals.
struct ApiParameter {
  enum class Kind : std::uint8_t { text, integer, flag, list };

  [[nodiscard]] static ApiParameter text(std::string_view name, std::string_view about);
  // `choices` are separated by spaces, and the first one is the default.
  [[nodiscard]] static ApiParameter choice(std::string_view name, std::string_view choices, std::string_view about);
  // A JSON body may give the integer as a number or as a string.
  [[nodiscard]] static ApiParameter integer(std::string_view name, std::int64_t min, std::int64_t max,
                                            std::string_view about);
  // An integer that responses encode as a string, because many JSON parsers round numbers as large as ids.
  [[nodiscard]] static ApiParameter id(std::string_view name, std::int64_t min, std::int64_t max,
                                       std::string_view about);
  [[nodiscard]] static ApiParameter flag(std::string_view name, std::string_view about);
  // A required JSON array of 1 to `items_max` objects with these members, which must be static.
  [[nodiscard]] static ApiParameter list(std::string_view name, const std::vector<ApiParameter>& members,
                                         std::string_view about);
  static constexpr std::size_t items_max = 5000;

  // For a text parameter, the handler must reject a missing value itself, as it rejects an invalid path or ACL.
  [[nodiscard]] ApiParameter required() const;
  [[nodiscard]] ApiParameter optional() const;
  [[nodiscard]] ApiParameter by_default(std::string_view value) const { return with(&ApiParameter::fallback, value); }
  // These two reject combinations in which the route would ignore this parameter. `other` is "NAME" or "NAME=VALUE".
  [[nodiscard]] ApiParameter only_with(std::string_view other) const { return with(&ApiParameter::needed, other); }
  [[nodiscard]] ApiParameter not_with(std::string_view other) const { return with(&ApiParameter::excluded, other); }
  // Makes the checks of only_with() and not_with() treat the parameter as absent when it has this value.
  [[nodiscard]] ApiParameter off_at(std::string_view value) const { return with(&ApiParameter::neutral, value); }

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
  const std::vector<ApiParameter>* members = nullptr;

 private:
  [[nodiscard]] ApiParameter with(std::string_view ApiParameter::* member, std::string_view value) const;
};
using ApiParameters = std::vector<ApiParameter>;

struct ApiArguments {
  std::vector<net::http::Field> fields = {};
  // The objects of each list parameter that is given, by its name.
  std::map<std::string, std::vector<std::vector<net::http::Field>>, std::less<>> items = {};
};

// Returns the parameters of `request` as text, with defaults for the absent ones. They come from the query of a GET, or
// from the non-null members of a POST's JSON object. Fails with `invalid` and a message that names the wrong parameter
// and lists the valid ones.
[[nodiscard]] Result<ApiArguments> read_parameters(const net::http::Request& request,
                                                   std::span<const ApiParameter> declared);

// Decimal, or 0x and up to 16 hexadecimal digits as hex_id() writes them.
[[nodiscard]] std::optional<std::int64_t> parse_api_integer(std::string_view text);

}  // namespace quorate::http_api
