#pragma once

// Dates and times as text. A pattern has the fields of strftime, such as "%F %T", and names are always English.

#include <string>
#include <string_view>

#include "support/base/ids.hpp"

namespace quorate::net {

[[nodiscard]] std::string utc_text(WallTime time, std::string_view pattern);
// In the time zone of this process.
[[nodiscard]] std::string local_text(WallTime time, std::string_view pattern);

}  // namespace quorate::net
