// Alone in its file: the test of rolling upgrades links another one in its place (test/next/).

#include "formats/feature_level.hpp"

namespace quorate::formats {

std::uint32_t known_feature_level() {
  return imported_stats_level;
}

}  // namespace quorate::formats
