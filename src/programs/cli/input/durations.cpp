#include "programs/cli/input/durations.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <fmt/format.h>
#include <utility>

namespace quorate::cli {

std::string duration_in_units(std::string_view text, std::int64_t unit_us) {
  using Unit = std::pair<std::string_view, double>;
  static constexpr auto units =
      std::to_array<Unit>({{"us", 1}, {"ms", 1e3}, {"s", 1e6}, {"m", 6e7}, {"h", 36e8}, {"d", 864e8}});
  double total_us = 0;
  std::string_view rest = text;
  do {
    double number = 0;
    const auto [end, error] = std::from_chars(rest.begin(), rest.end(), number, std::chars_format::fixed);
    rest = {end, rest.end()};
    const auto* const unit =
        std::ranges::find_if(units, [rest](const Unit& each) { return rest.starts_with(each.first); });
    if (error != std::errc() || unit == units.end() || !std::isfinite(number) || number < 0) {
      return std::string(text);
    }
    total_us += std::round(number * unit->second);
    rest.remove_prefix(unit->first.size());
  } while (!rest.empty());
  return fmt::format("{}", total_us / static_cast<double>(unit_us));
}

}  // namespace quorate::cli
