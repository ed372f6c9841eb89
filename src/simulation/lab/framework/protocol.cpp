#include "simulation/lab/framework/protocol.hpp"

#include <algorithm>
#include <fmt/ranges.h>

#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::lab {
namespace {

bool is_allowed(const Parameter& parameter, const std::string& value) {
  const std::size_t dots = parameter.values.find("..");
  if (dots == std::string::npos) {
    const Words choices = split_at(parameter.values, '|');
    return std::ranges::find(choices, value) != choices.end();
  }
  const auto low = parse_quantity(parameter.values.substr(0, dots));
  const auto high = parse_quantity(parameter.values.substr(dots + 2));
  ensure(low && high, "a parameter's range is two numbers or two durations");
  const auto number = parameter.values.ends_with('s') ? parse_duration(value) : parse_in_range(value, *low, *high);
  return number && *number >= *low && *number <= *high;
}

template <class Item>
std::string names_in(const std::vector<Item>& items) {
  const std::string names = list_of(items, &Item::name);
  return names.empty() ? "none" : names;
}

}  // namespace

const std::string& Setup::text(std::string_view parameter) const {
  const auto found = parameters.find(parameter);
  ensure(found != parameters.end(), "a protocol declares the parameters that it reads");
  return found->second;
}

std::int64_t Setup::number(std::string_view parameter) const {
  const auto value = parse_quantity(text(parameter));
  ensure(value.has_value(), "the parameter is a number or a duration");
  return *value;
}

Result<void> check_message_type(const Protocol& protocol, std::string_view type) {
  if (std::ranges::find(protocol.message_types, type) == protocol.message_types.end()) {
    return invalid(fmt::format("{} has no message type '{}'; there are: {}", protocol.name, type,
                               fmt::join(protocol.message_types, ", ")));
  }
  return {};
}

Result<Setup> complete_setup(const Protocol& protocol, Setup setup) {
  setup.servers = setup.servers == 0 ? protocol.servers : setup.servers;
  if (setup.servers < protocol.servers_min || setup.servers > protocol.servers_max) {
    return invalid(fmt::format("{} runs on {} to {} servers, not on {}", protocol.name, protocol.servers_min,
                               protocol.servers_max, setup.servers));
  }
  if (!setup.variant.empty() &&
      std::ranges::find(protocol.variants, setup.variant, &Named::name) == protocol.variants.end()) {
    return invalid(fmt::format("{} has no variant '{}'. Its variants are: {}", protocol.name, setup.variant,
                               names_in(protocol.variants)));
  }
  for (const auto& [name, value] : setup.parameters) {
    const auto parameter = std::ranges::find(protocol.parameters, name, &Parameter::name);
    if (parameter == protocol.parameters.end()) {
      return invalid(fmt::format("{} has no parameter '{}'. Its parameters are: {}", protocol.name, name,
                                 names_in(protocol.parameters)));
    }
    if (!is_allowed(*parameter, value)) {
      return invalid(fmt::format("the parameter {} takes {}, not '{}'", name, parameter->values, value));
    }
  }
  for (const Parameter& parameter : protocol.parameters) {
    setup.parameters.try_emplace(parameter.name, parameter.initial);
  }
  return setup;
}

}  // namespace quorate::lab
