#include "zookeeper/replica/front/common/degradation.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorate::replica {
namespace {

constexpr auto degradation_names =
    std::to_array<std::string_view>({"normal", "no-new-sessions", "read-only", "drained"});

}  // namespace

std::string_view describe(Degradation level) {
  return degradation_names[std::to_underlying(level)];
}

std::optional<Degradation> parse_degradation(std::string_view name) {
  const auto* const found = std::ranges::find(degradation_names, name);
  if (found == degradation_names.end()) {
    return std::nullopt;
  }
  return static_cast<Degradation>(found - degradation_names.begin());
}

}  // namespace quorate::replica
