#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

namespace quorate::host {

enum class LogLevel : std::uint8_t { debug, info, warning, error };

// The destination of the operator's log. The default sink discards all lines. Any thread may log.
struct Logger {
  std::function<void(LogLevel level, std::string_view line)> sink = [](LogLevel, std::string_view) {};

  void debug(std::string_view line) const { sink(LogLevel::debug, line); }
  void info(std::string_view line) const { sink(LogLevel::info, line); }
  void warning(std::string_view line) const { sink(LogLevel::warning, line); }
  void error(std::string_view line) const { sink(LogLevel::error, line); }
};

}  // namespace quorate::host
