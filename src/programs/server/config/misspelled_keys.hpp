#pragma once

// Recognises a setting in a key that is not its exact name.

#include <string_view>

#include "programs/server/config/settings.hpp"

namespace quorate::server {

// The setting that the writer of `key` must have meant, or null. The key may differ in letter case and separators, have
// a prefix such as "zookeeper.", have its words in another order or lack one, or have up to three typing errors. This
// is narrower than nearest_setting(), because the answer may prevent startup. Of two settings that fit equally well,
// one without a Protection is preferred.
[[nodiscard]] const Setting* setting_meant_by(std::string_view key);

}  // namespace quorate::server
