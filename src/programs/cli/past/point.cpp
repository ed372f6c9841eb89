#include "programs/cli/past/point.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>
#include <fmt/format.h>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/connect/text.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "support/net/time_text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/history/units.hpp"

namespace quorate::cli::past {
namespace {

std::tm local_parts(std::int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  return parts;
}

// Matches the start of `rest` against a pattern such as "00:00", in which 0 stands for any digit. On a match, removes
// that text and returns the numbers in it.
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

// Parses a time zone such as "Z" or "+01:00", and returns its offset in seconds east of UTC.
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

std::optional<Point> parse_time(std::string_view rest, std::int64_t now_ms) {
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
    return std::nullopt;  // The conversion changed a field, so the time does not exist (for example February 30).
  }
  const bool is_yesterday = !date && time * 1000 > now_ms;
  if (is_yesterday) {
    --parts.tm_mday;
    time = std::mktime(&parts);
  }
  return Point{.time_ms = std::max<std::int64_t>(time * 1000 + fraction[0], 0), .is_yesterday = is_yesterday};
}

std::string distance_text(std::int64_t difference_ms) {
  return admin::duration_text(static_cast<std::uint64_t>(std::abs(difference_ms)));
}

// Rejects an age that reaches back across a large forward jump of the cluster's time. The jump may be elapsed time or a
// clock correction, so the age of earlier changes is unknown.
zk::Result<void> check_jumps(std::string_view text, const Point& point, const zk::ClusterTime& cluster) {
  constexpr std::int64_t negligible_share = 20;
  for (const zk::ClusterTime::Jump& jump : cluster.jumps) {
    if (point.time_ms < jump.to_ms &&
        jump.by_ms > std::max(clock_difference_ms_max, (cluster.now_ms - point.time_ms) / negligible_share)) {
      return zk::error(zk::Code::bad_arguments,
                       fmt::format("the cluster's time was moved forwards by {} at {}, so it is unknown what was {} "
                                   "ago; name a zxid or a time that quorate history shows",
                                   distance_text(jump.by_ms), time_text(jump.to_ms), text));
    }
  }
  return {};
}

std::unexpected<zk::Error> wrong_cluster_time(std::int64_t error_ms) {
  return zk::error(zk::Code::bad_arguments,
                   fmt::format("the cluster's time is {} {} this machine's clock, so an age or a time would select the "
                               "wrong point; name a zxid, and run quorate doctor",
                               distance_text(error_ms), error_ms > 0 ? "ahead of" : "behind"));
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
  if (const std::optional<std::int64_t> age_ms = history::parse_age_ms(text)) {
    return Point{.time_ms = std::max<std::int64_t>(now_ms - *age_ms, 0), .is_age = true};
  }
  if (const std::optional<Point> time = parse_time(text, now_ms)) {
    return *time;
  }
  return zk::error(zk::Code::bad_arguments,
                   fmt::format("'{}' is not a point in the history: write a zxid (0x2f0), an age (30s, 10m, 2h, 1d), a "
                               "time (12:04:31, 2026-03-01T12:04:31Z) or now",
                               excerpt(text)));
}

zk::Result<Point> place_point(std::string_view text, std::int64_t own_ms,
                              const std::optional<zk::ClusterTime>& cluster) {
  const std::int64_t now_ms = cluster ? cluster->now_ms : own_ms;
  zk::Result<Point> point = parse_point(text, now_ms);
  if (!point || !point->is_time()) {
    return point;
  }
  // The cluster's time is trusted if either the servers' clocks or this machine's confirm it.
  if (cluster && std::abs(now_ms - own_ms) > clock_difference_ms_max &&
      std::abs(now_ms - cluster->clocks_ms) > clock_difference_ms_max) {
    return wrong_cluster_time(now_ms - own_ms);
  }
  if (point->time_ms > now_ms + clock_difference_ms_max) {
    return zk::error(zk::Code::bad_arguments,
                     fmt::format("{} is in the future; it is {} now", time_text(point->time_ms), time_text(now_ms)));
  }
  if (const zk::Result<void> clear =
          cluster && point->is_age ? check_jumps(text, *point, *cluster) : zk::Result<void>();
      !clear) {
    return std::unexpected(clear.error());
  }
  return point;
}

zk::Result<Point> read_point(std::string_view command, std::string_view text,
                             const std::optional<zk::ClusterTime>& cluster) {
  zk::Result<Point> point = place_point(text, raw(net::wall_now()), cluster);
  // Say that yesterday was chosen, because the user may have meant today in another time zone.
  if (point && point->is_yesterday) {
    report(command, fmt::format("{} is still to come today, so it means {}", text, time_text(point->time_ms)));
  }
  return point;
}

zk::Result<std::int64_t> parse_session(std::string_view flag, std::string_view text) {
  if (const auto id = parse_number<std::uint64_t>(text.substr(text.starts_with("0x") ? 2 : 0), 16)) {
    return static_cast<std::int64_t>(*id);
  }
  return zk::error(zk::Code::bad_arguments,
                   fmt::format("{} takes a session id in hexadecimal, such as 0x100000000000002", flag));
}

std::string time_text(std::int64_t time_ms) {
  const WallTime time{time_ms};
  const bool is_today = net::local_text(time, "%F") == net::local_text(net::wall_now(), "%F");
  return net::local_text(time, is_today ? "%T" : "%F %T");
}

}  // namespace quorate::cli::past
