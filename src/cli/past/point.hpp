#pragma once

// Points in a cluster's history, and times, as users write and read them.

#include <cstdint>
#include <optional>
#include <quorate/changes.hpp>
#include <quorate/error.hpp>
#include <string>
#include <string_view>

namespace quorate::cli::past {

// Just after the transaction `zxid`, or else after the last one at or before `time_ms`.
struct Point {
  std::optional<std::int64_t> zxid{};
  std::int64_t time_ms = zk::end_of_history;  // Since 1970.

  // The position of the first change after it; empty for a time.
  [[nodiscard]] std::optional<zk::Position> position() const {
    return zxid ? std::optional(zk::Position{.zxid = *zxid + 1}) : std::nullopt;
  }
};

// Reads a zxid ("0x2f0", "752"), an age ("10m"), a time ("12:04:31", "2026-03-01 12:04", "2026-03-01T12:04:31.250Z") or
// "now". A time without a zone is local, and one without a date is the latest such time up to `now_ms`.
// Errors: bad_arguments.
[[nodiscard]] zk::Result<Point> parse_point(std::string_view text, std::int64_t now_ms);
// The same by this machine's clock.
[[nodiscard]] zk::Result<Point> parse_point(std::string_view text);

// A session id in hexadecimal, with or without 0x. Errors: bad_arguments, which names `flag`.
[[nodiscard]] zk::Result<std::int64_t> parse_session(std::string_view flag, std::string_view text);

// Local time that parse_point() reads: "12:04:31" for today, and otherwise "2026-03-01 12:04:31".
[[nodiscard]] std::string time_text(std::int64_t time_ms);

}  // namespace quorate::cli::past
