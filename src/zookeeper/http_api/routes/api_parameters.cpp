#include "zookeeper/http_api/routes/api_parameters.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "support/base/excerpt.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/routes/json_fault.hpp"

namespace quorate::http_api {
namespace {

// jQuery and other libraries add this parameter to a URL to bypass caches.
constexpr std::string_view cache_buster = "_";

struct GivenParameter {
  enum class Form : std::uint8_t { query, string, number, boolean, null, list, nested };

  std::string name;
  std::string value;
  Form form = Form::query;
  std::vector<std::vector<GivenParameter>> items = {};
};
using GivenForm = GivenParameter::Form;

// Collects the members of one JSON object, which may be lists of flat objects. To bound the cost of parsing, it stops
// at any other nested value, or after more members or items than any route has. The members collected in those cases
// always fail the parameter check.
class BodyReader final : public nlohmann::json::json_sax_t {
 public:
  // Returns nullopt if `json` is not a JSON object.
  [[nodiscard]] static std::optional<std::vector<GivenParameter>> read(std::string_view json) {
    BodyReader reader;
    const bool is_object = nlohmann::json::sax_parse(SqueezedJson(json).text, &reader) || reader.has_stopped_;
    return is_object ? std::optional(std::move(reader.members_)) : std::nullopt;
  }

  bool start_object(std::size_t /*size*/) override {
    if (depth_ == Depth::list) {
      members_.back().items.emplace_back();
      has_stopped_ = members_.back().items.size() > ApiParameter::items_max;
      depth_ = Depth::item;
      return !has_stopped_;
    }
    if (depth_ != Depth::outside) {
      return add("", GivenForm::nested);
    }
    depth_ = Depth::body;
    return true;
  }
  bool end_object() override {
    depth_ = depth_ == Depth::item ? Depth::list : Depth::outside;
    return true;
  }
  bool key(std::string& name) override {
    key_ = std::move(name);
    return true;
  }
  bool null() override { return add("", GivenForm::null); }
  bool boolean(bool value) override { return add(value ? "true" : "false", GivenForm::boolean); }
  bool number_integer(std::int64_t value) override { return add(std::to_string(value), GivenForm::number); }
  bool number_unsigned(std::uint64_t value) override { return add(std::to_string(value), GivenForm::number); }
  bool number_float(double /*value*/, const std::string& text) override { return add(text, GivenForm::number); }
  bool string(std::string& value) override { return add(std::move(value), GivenForm::string); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool start_array(std::size_t /*size*/) override {
    const bool goes_on = add("", depth_ == Depth::body ? GivenForm::list : GivenForm::nested);
    depth_ = Depth::list;
    return goes_on;
  }
  bool end_array() override {
    depth_ = Depth::body;
    return true;
  }
  bool parse_error(std::size_t /*at*/, const std::string& /*token*/,
                   const nlohmann::json::exception& /*error*/) override {
    return false;
  }

 private:
  static constexpr std::size_t members_max = 32;
  enum class Depth : std::uint8_t { outside, body, list, item };

  bool add(std::string value, GivenForm form) {
    if (depth_ == Depth::outside) {
      return false;
    }
    if (depth_ == Depth::list) {
      members_.back().form = GivenForm::nested;
      has_stopped_ = true;
      return false;
    }
    std::vector<GivenParameter>& object = depth_ == Depth::item ? members_.back().items.back() : members_;
    object.push_back({.name = key_, .value = std::move(value), .form = form});
    has_stopped_ = form == GivenForm::nested || object.size() > members_max;
    return !has_stopped_;
  }

  std::vector<GivenParameter> members_;
  std::string key_;
  Depth depth_ = Depth::outside;
  bool has_stopped_ = false;
};

std::string quoted_parameter(std::string_view name) {
  return fmt::format("'{}'", excerpt(name, 60));
}

// A POST has its parameters in the body and a GET in the query. The other place must be empty.
Result<std::vector<GivenParameter>> given_parameters(const net::http::Request& request) {
  std::vector<GivenParameter> query;
  for (const auto& [name, value] : request.query) {
    if (name != cache_buster) {
      query.push_back({.name = name, .value = value});
    }
  }
  std::optional<std::vector<GivenParameter>> body = BodyReader::read(request.body);
  if (request.method != "POST") {
    if (!trimmed(request.body).empty() && (!body || !body->empty())) {
      return failure(ErrorCode::invalid, "A GET has its parameters in the URL, and no body.");
    }
    return query;
  }
  if (!query.empty()) {
    return failure(ErrorCode::invalid, fmt::format("A POST has its parameters in the JSON body, but {} is in the URL.",
                                                   quoted_parameter(query.front().name)));
  }
  if (!body) {
    const std::string fault = json_fault(request.body);
    return failure(ErrorCode::invalid,
                   fault.empty() ? "The body must be a JSON object of strings, numbers and booleans." : fault);
  }
  return std::move(*body);
}

// Describes the expected value, or returns "" if the given one is valid. Only the value's text is checked, whatever its
// JSON type. Null means absent, except for dry_run, where an accidental null must not cause a real change.
std::string expected_instead(const ApiParameter& declared, const GivenParameter& given) {
  if (given.form == GivenForm::null && given.name != "dry_run") {
    return "";
  }
  if (declared.kind == ApiParameter::Kind::list) {
    const bool is_valid =
        given.form == GivenForm::list && !given.items.empty() && given.items.size() <= ApiParameter::items_max;
    return is_valid ? "" : fmt::format("an array of 1 to {} objects", ApiParameter::items_max);
  }
  if (declared.kind == ApiParameter::Kind::flag) {
    return given.value == "true" || given.value == "false" ? "" : "true or false";
  }
  if (declared.kind == ApiParameter::Kind::integer) {
    const std::optional<std::int64_t> number = parse_api_integer(given.value);
    if (!number) {
      return "an integer";
    }
    const bool is_in_range = *number >= declared.min && *number <= declared.max;
    return is_in_range ? "" : fmt::format("an integer from {} to {}", declared.min, declared.max);
  }
  const std::vector<std::string_view> choices = split_nonempty(declared.choices, ' ');
  if (!choices.empty() && std::ranges::count(choices, given.value) == 0) {
    return fmt::format("one of: {}", fmt::join(choices, ", "));
  }
  return given.form >= GivenForm::list ? "a string" : "";
}

bool is_given(std::string_view name, std::span<const GivenParameter> given) {
  const auto found = std::ranges::find(given, name, &GivenParameter::name);
  return found != given.end() && found->form != GivenForm::null;
}

// `condition` is "NAME" or "NAME=VALUE".
bool is_in_effect(std::string_view condition, std::span<const GivenParameter> given,
                  std::span<const ApiParameter> declared) {
  const std::string_view name = take_field(condition, '=');
  const auto found = std::ranges::find(given, name, &GivenParameter::name);
  const auto parameter = std::ranges::find(declared, name, &ApiParameter::name);
  if (found == given.end() || parameter == declared.end() || found->form == GivenForm::null) {
    return false;
  }
  return condition.empty() ? found->value != parameter->neutral : found->value == condition;
}

// Returns a sentence about the first wrong parameter, or "" if all are valid.
std::string first_parameter_fault(std::span<const GivenParameter> given, std::span<const ApiParameter> declared) {
  for (std::size_t at = 0; at < given.size(); ++at) {
    const GivenParameter& each = given[at];
    const std::string name = quoted_parameter(each.name);
    const auto parameter = std::ranges::find(declared, each.name, &ApiParameter::name);
    if (parameter == declared.end() && (each.name != cache_buster || each.form >= GivenForm::list)) {
      return fmt::format("There is no parameter {}.", name);
    }
    if (std::ranges::count(given.first(at), each.name, &GivenParameter::name) > 0) {
      return fmt::format("The parameter {} is given more than once.", name);
    }
    const std::string expected = parameter == declared.end() ? "" : expected_instead(*parameter, each);
    if (!expected.empty()) {
      return fmt::format("The parameter {} must be {}.", name, expected);
    }
  }
  for (const ApiParameter& each : declared) {
    if (each.is_required && (each.kind != ApiParameter::Kind::text || !each.choices.empty()) &&
        !is_given(each.name, given)) {
      return fmt::format("The parameter '{}' is missing.", each.name);
    }
    if (!is_in_effect(each.name, given, declared)) {
      continue;
    }
    if (!each.needed.empty() && !is_in_effect(each.needed, given, declared)) {
      return fmt::format("The parameter '{}' has no effect without '{}'.", each.name, each.needed);
    }
    if (!each.excluded.empty() && is_in_effect(each.excluded, given, declared)) {
      return fmt::format("The parameter '{}' cannot be combined with '{}'.", each.name, each.excluded);
    }
  }
  return {};
}

std::unexpected<Error> wrong_parameters(const std::string& fault, std::span<const ApiParameter> declared,
                                        const std::string& whose) {
  std::string names;
  for (const ApiParameter& each : declared) {
    append_item(names, std::string(each.name), ", ");
  }
  return failure(ErrorCode::invalid,
                 fmt::format("{} {} takes {}.", fault, whose, names.empty() ? "no parameters" : names));
}

// Validates one object, and moves its values and the defaults into the result. `whose` names it in an error.
Result<std::vector<net::http::Field>> take_fields(std::vector<GivenParameter>& given,
                                                  std::span<const ApiParameter> declared, const std::string& whose) {
  if (const std::string fault = first_parameter_fault(given, declared); !fault.empty()) {
    return wrong_parameters(fault, declared, whose);
  }
  std::vector<net::http::Field> fields;
  for (const ApiParameter& each : declared) {
    if (!each.fallback.empty() && !is_given(each.name, given)) {
      fields.push_back({.name = std::string(each.name), .value = std::string(each.fallback)});
    }
  }
  for (GivenParameter& each : given) {
    if (each.form != GivenForm::null) {
      fields.push_back({.name = each.name, .value = std::move(each.value)});
    }
  }
  return fields;
}

}  // namespace

ApiParameter ApiParameter::text(std::string_view name, std::string_view about) {
  return {.name = name, .about = about};
}

ApiParameter ApiParameter::choice(std::string_view name, std::string_view choices, std::string_view about) {
  return {.name = name, .about = about, .choices = choices, .fallback = choices.substr(0, choices.find(' '))};
}

ApiParameter ApiParameter::integer(std::string_view name, std::int64_t min, std::int64_t max, std::string_view about) {
  return {.name = name, .about = about, .kind = Kind::integer, .min = min, .max = max};
}

ApiParameter ApiParameter::id(std::string_view name, std::int64_t min, std::int64_t max, std::string_view about) {
  return {.name = name, .about = about, .kind = Kind::integer, .is_id = true, .min = min, .max = max};
}

ApiParameter ApiParameter::flag(std::string_view name, std::string_view about) {
  return {.name = name, .about = about, .kind = Kind::flag, .fallback = "false", .neutral = "false"};
}

ApiParameter ApiParameter::list(std::string_view name, const std::vector<ApiParameter>& members,
                                std::string_view about) {
  return {.name = name, .about = about, .kind = Kind::list, .is_required = true, .members = &members};
}

ApiParameter ApiParameter::required() const {
  ApiParameter changed = by_default({});
  changed.is_required = true;
  return changed;
}

ApiParameter ApiParameter::optional() const {
  ApiParameter changed = *this;
  changed.is_required = false;
  return changed;
}

ApiParameter ApiParameter::with(std::string_view ApiParameter::* member, std::string_view value) const {
  ApiParameter changed = *this;
  changed.*member = value;
  return changed;
}

Result<ApiArguments> read_parameters(const net::http::Request& request, std::span<const ApiParameter> declared) {
  const std::string route = request.method + " " + request.path;
  Result<std::vector<GivenParameter>> given = given_parameters(request);
  if (!given) {
    return wrong_parameters(given.error().message, declared, route);
  }
  auto fields = take_fields(*given, declared, route);
  if (!fields) {
    return std::unexpected(fields.error());
  }
  ApiArguments arguments{.fields = std::move(*fields)};
  for (GivenParameter& each : *given) {
    for (std::vector<GivenParameter>& item : each.items) {
      auto members = take_fields(item, *std::ranges::find(declared, each.name, &ApiParameter::name)->members,
                                 fmt::format("{}[{}]", each.name, arguments.items[each.name].size()));
      if (!members) {
        return std::unexpected(members.error());
      }
      arguments.items[each.name].push_back(std::move(*members));
    }
  }
  return arguments;
}

std::optional<std::int64_t> parse_api_integer(std::string_view text) {
  if (!text.starts_with("0x")) {
    return parse_number<std::int64_t>(text);
  }
  const auto bits = parse_number<std::uint64_t>(text.substr(2), 16);
  return bits ? std::optional(static_cast<std::int64_t>(*bits)) : std::nullopt;
}

}  // namespace quorate::http_api
