#pragma once

// Parses and formats times and points in a cluster's history.

#include <cstdint>
#include <optional>
#include <quorate/changes.hpp>
#include <quorate/error.hpp>
#include <string>
#include <string_view>

namespace quorate::cli::past {

// A point in a cluster's history: the state just after the transaction `zxid`. If `zxid` is unset, the point follows
// the last transaction at or before `time_ms`.
struct Point {
  std::optional<std::int64_t> zxid{};
  std::int64_t time_ms = zk::end_of_history;  // Unix time in milliseconds.
  bool is_age = false;
  bool is_yesterday = false;  // Whether the user's time of day has not yet come today, and was taken to mean yesterday.

  [[nodiscard]] bool is_time() const { return !zxid && time_ms != zk::end_of_history; }
  // The position of the first change after this point, or nothing if the point has no zxid.
  [[nodiscard]] std::optional<zk::Position> position() const {
    return zxid ? std::optional(zk::Position{.zxid = *zxid + 1}) : std::nullopt;
  }
};

// Reads a zxid ("0x2f0", "752"), an age ("10m"), a time ("12:04:31", "2026-03-01 12:04", "2026-03-01T12:04:31.250Z") or
// "now". A time without a zone is local, and one without a date is the latest such time up to `now_ms`.
// Errors: bad_arguments.
[[nodiscard]] zk::Result<Point> parse_point(std::string_view text, std::int64_t now_ms);

// Parses a point and validates it against the clocks. `own_ms` is this machine's time. An age is counted back from the
// cluster's time, if that is known (H-409). Errors: bad_arguments, also for a future time, or if the cluster's time is
// wrong or has jumped so that the point would be misleading.
[[nodiscard]] zk::Result<Point> place_point(std::string_view text, std::int64_t own_ms,
                                            const std::optional<zk::ClusterTime>& cluster);
// Calls place_point() with the current time, and prints a note if a time of day was taken to mean yesterday.
[[nodiscard]] zk::Result<Point> read_point(std::string_view command, std::string_view text,
                                           const std::optional<zk::ClusterTime>& cluster);

// Clocks that differ by less than this are taken to agree.
inline constexpr std::int64_t clock_difference_ms_max = 2000;

// Parses a session id in hexadecimal, with or without 0x. Errors: bad_arguments, with `flag` in the message.
[[nodiscard]] zk::Result<std::int64_t> parse_session(std::string_view flag, std::string_view text);

// Formats a local time in a form that parse_point() accepts: "12:04:31" for today, and otherwise "2026-03-01 12:04:31".
[[nodiscard]] std::string time_text(std::int64_t time_ms);

}  // namespace quorate::cli::past
