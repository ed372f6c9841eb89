#pragma once

// The files of the console and the playground (console/), which the build embeds in the binary.

#include <span>
#include <string_view>

namespace quorate::web {

struct Asset {
  std::string_view name;  // Such as "console.html" or "play.js".
  std::string_view content_type;
  std::string_view bytes;
  std::string_view gzip;  // The same bytes, compressed.
};

// Empty in a build with -DQUORATE_CONSOLE=OFF.
[[nodiscard]] std::span<const Asset> assets();

}  // namespace quorate::web
