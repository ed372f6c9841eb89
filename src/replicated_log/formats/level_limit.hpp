#pragma once

// The reasons why a cluster's feature level cannot rise, and the words with which every refusal gives them.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "replicated_log/formats/feature_level.hpp"

namespace quorate::formats {

// One member keeps the cluster from rising above `level`.
struct LevelLimit {
  std::uint32_t level = 0;
  std::string reason;  // A clause that names the member, such as "server 3 has maxFeatureLevel=11".

  friend bool operator==(const LevelLimit&, const LevelLimit&) = default;
};

// Returns the reasons that rule out `level`, or an empty string if there is none.
inline std::string level_obstacles(std::uint32_t level, std::span<const LevelLimit> limits) {
  std::string text;
  for (const LevelLimit& limit : limits) {
    if (limit.level < level) {
      text.append(text.empty() ? "" : ", and ").append(limit.reason);
    }
  }
  return text;
}

// Returns the end of a sentence that begins with what cannot be done. ZooKeeper and releases before 0.7.0 report no
// limits, and the leader may know of one that the asked server has missed. The result is then `otherwise`, if given.
inline std::string needs_level_text(std::uint32_t level, std::span<const LevelLimit> limits,
                                    std::string_view otherwise = {}) {
  if (const std::string obstacles = level_obstacles(level, limits); !obstacles.empty()) {
    return "needs feature level " + std::to_string(level) + ", but " + obstacles;
  }
  return otherwise.empty() ? needs_level_text(level) + "; see the leader's log" : std::string(otherwise);
}

}  // namespace quorate::formats
