// This function has its own file so that the rolling upgrade test can link a replacement (test/next/).

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::formats {

std::uint32_t known_feature_level() {
  return release_feature_level;
}

}  // namespace quorate::formats
