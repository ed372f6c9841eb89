#pragma once

// The names of the files in the folders `log` and `snapshots` (docs/internals/formats/data-directory.md).

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace quorate::storage {

inline constexpr std::string_view spare_prefix = "spare-";
inline constexpr std::string_view reserve_name = "reserve";

// Whether some release of Quorate uses this name. Files with other names are never read, moved or removed.
[[nodiscard]] bool is_own_file_name(std::string_view name);
// Whether this is a spare segment or the reserve. Both are preallocated, and hold no data.
[[nodiscard]] bool is_kept_ready(std::string_view name);

[[nodiscard]] std::string segment_name(std::uint64_t sequence);
[[nodiscard]] std::optional<std::uint64_t> parse_segment_name(std::string_view name);
// Returns the highest segment number among these names, or 0 if none names a segment.
[[nodiscard]] std::uint64_t newest_segment_in(std::span<const std::string> names);

}  // namespace quorate::storage
