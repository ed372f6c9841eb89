#include "zookeeper/history/units.hpp"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::history {
namespace {

std::optional<std::int64_t> parse_with_unit(std::string_view text,
                                            std::initializer_list<std::pair<std::string_view, std::int64_t>> units) {
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::optional<std::int64_t> number = parse_number<std::int64_t>(text.substr(0, digits));
  for (const auto& [name, factor] : units) {
    if (number && trimmed(text.substr(digits)) == name && *number <= INT64_MAX / 2 / factor) {
      return *number * factor;
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::int64_t> parse_age_ms(std::string_view text) {
  return parse_with_unit(text, {{"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}});
}

std::optional<std::int64_t> parse_size_bytes(std::string_view text) {
  std::string folded = lower(text);
  if (folded.ends_with("ib")) {
    folded.resize(folded.size() - 2);
  }
  return parse_with_unit(folded, {{"k", 1LL << 10}, {"m", 1LL << 20}, {"g", 1LL << 30}, {"t", 1LL << 40}});
}

}  // namespace quorate::history
