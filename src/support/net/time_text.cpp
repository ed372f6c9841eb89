#include "support/net/time_text.hpp"

#include <ctime>
#include <fmt/chrono.h>

namespace quorate::net {
namespace {

std::string calendar_text(WallTime time, std::string_view pattern, std::tm* (*to_parts)(const std::time_t*, std::tm*)) {
  const std::time_t seconds = raw(time) / 1000;
  std::tm parts{};
  to_parts(&seconds, &parts);  // It cannot fail, because the year of every WallTime fits into an int.
  return fmt::format(fmt::runtime("{:" + std::string(pattern) + "}"), parts);
}

}  // namespace

std::string utc_text(WallTime time, std::string_view pattern) {
  return calendar_text(time, pattern, ::gmtime_r);
}

std::string local_text(WallTime time, std::string_view pattern) {
  return calendar_text(time, pattern, ::localtime_r);
}

}  // namespace quorate::net
