#include "cli/past/point.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/format.h>

#include "base/text.hpp"
#include "cli/connect/text.hpp"
#include "history/units.hpp"
#include "net/clock.hpp"

namespace quorate::cli::past {
namespace {

std::tm local_parts(std::int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  return parts;
}

// Removes text of the given shape from the front of `rest`, where 0 stands for a digit, and returns its numbers.
std::optional<std::array<int, 3>> take_shape(std::string_view& rest, std::string_view shape) {
  std::array<int, 3> numbers{};
  std::size_t count = 0;
  for (std::size_t at = 0; at < shape.size(); ++at) {
    const bool is_digit = at < rest.size() && rest[at] >= '0' && rest[at] <= '9';
    if (at >= rest.size() || (shape[at] == '0' ? !is_digit : rest[at] != shape[at])) {
      return std::nullopt;
    }
    if (is_digit) {
      numbers.at(count) = 10 * numbers.at(count) + (rest[at] - '0');
    } else if (at > 0) {
      ++count;
    }
  }
  rest.remove_prefix(shape.size());
  return numbers;
}

// The seconds east of UTC, if `rest` is a zone.
std::optional<int> zone_offset(std::string_view rest) {
  if (rest == "Z" || rest == " UTC") {
    return 0;
  }
  const int sign = rest.starts_with('-') ? -1 : 1;
  const auto numbers = take_shape(rest, sign < 0 ? "-00:00" : "+00:00");
  return numbers && rest.empty() && (*numbers)[0] < 24 && (*numbers)[1] < 60
             ? std::optional(sign * ((*numbers)[0] * 3600 + (*numbers)[1] * 60))
             : std::nullopt;
}

std::optional<std::int64_t> parse_time(std::string_view rest, std::int64_t now_ms) {
  std::tm parts = local_parts(now_ms);
  const auto date = take_shape(rest, "0000-00-00");
  if (date) {
    parts.tm_year = (*date)[0] - 1900;
    parts.tm_mon = (*date)[1] - 1;
    parts.tm_mday = (*date)[2];
    rest.remove_prefix(rest.starts_with('T') || rest.starts_with(' ') ? 1 : 0);
  }
  const auto clock = take_shape(rest, "00:00");
  const auto seconds = take_shape(rest, ":00").value_or(std::array<int, 3>{});
  const auto fraction = take_shape(rest, ".000").value_or(std::array<int, 3>{});
  const std::optional<int> zone = date ? zone_offset(rest) : std::nullopt;
  if (!clock || (!rest.empty() && !zone)) {
    return std::nullopt;
  }
  parts.tm_hour = (*clock)[0];
  parts.tm_min = (*clock)[1];
  parts.tm_sec = seconds[0];
  parts.tm_isdst = -1;
  std::tm normal = parts;
  std::time_t time = zone ? ::timegm(&normal) - *zone : std::mktime(&normal);
  if (normal.tm_mon != parts.tm_mon || normal.tm_mday != parts.tm_mday || normal.tm_hour != parts.tm_hour ||
      normal.tm_min != parts.tm_min) {
    return std::nullopt;  // There is no such time.
  }
  if (!date && time * 1000 > now_ms) {
    --parts.tm_mday;
    time = std::mktime(&parts);
  }
  return time * 1000 + fraction[0];
}

}  // namespace

zk::Result<Point> parse_point(std::string_view text, std::int64_t now_ms) {
  const bool is_hexadecimal = text.starts_with("0x");
  const auto zxid = parse_number<std::int64_t>(text.substr(is_hexadecimal ? 2 : 0), is_hexadecimal ? 16 : 10);
  if (zxid && *zxid >= 0 && *zxid < INT64_MAX) {
    return Point{.zxid = zxid};
  }
  if (text == "now") {
    return Point{};
  }
  const std::optional<std::int64_t> age_ms = history::parse_age_ms(text);
  if (const std::optional<std::int64_t> time = age_ms ? now_ms - *age_ms : parse_time(text, now_ms)) {
    return Point{.time_ms = std::max<std::int64_t>(*time, 0)};
  }
  return zk::error(zk::Code::bad_arguments,
                   fmt::format("'{}' is not a point in the history: write a zxid (0x2f0), an age (30s, 10m, 2h, 1d), a "
                               "time (12:04:31, 2026-03-01T12:04:31Z) or now",
                               excerpt(text)));
}

zk::Result<Point> parse_point(std::string_view text) {
  return parse_point(text, raw(net::wall_now()));
}

zk::Result<std::int64_t> parse_session(std::string_view flag, std::string_view text) {
  if (const auto id = parse_number<std::uint64_t>(text.substr(text.starts_with("0x") ? 2 : 0), 16)) {
    return static_cast<std::int64_t>(*id);
  }
  return zk::error(zk::Code::bad_arguments,
                   fmt::format("{} takes a session id in hexadecimal, such as 0x100000000000002", flag));
}

std::string time_text(std::int64_t time_ms) {
  const std::tm parts = local_parts(time_ms);
  const std::tm today = local_parts(raw(net::wall_now()));
  const std::string clock = fmt::format("{:02}:{:02}:{:02}", parts.tm_hour, parts.tm_min, parts.tm_sec);
  return parts.tm_year == today.tm_year && parts.tm_yday == today.tm_yday
             ? clock
             : fmt::format("{:04}-{:02}-{:02} {}", parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, clock);
}

}  // namespace quorate::cli::past
