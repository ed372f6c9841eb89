// In front of the product's own (src/replicated_log/formats/feature_level.cpp) in the binary `quorate_next`.

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::formats {

std::uint32_t known_feature_level() {
  return release_feature_level + 1;
}

}  // namespace quorate::formats
