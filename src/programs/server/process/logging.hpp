#pragma once

// The server's log, written to standard error as text or JSON. Lines pass through a bounded queue to a separate thread.
// If the reader of standard error stalls, lines are dropped and counted, but the server is never delayed (F-608).

#include <cstdint>
#include <string>
#include <string_view>

#include "replicated_log/host/common/logger.hpp"

namespace quorate::server {

using host::LogLevel;
enum class LogFormat : std::uint8_t { text, json };

// Lines that are logged before this call or after stop_logging() are discarded.
void start_logging(LogLevel level, LogFormat format);
// Writes the queued lines, unless standard error is stalled.
void stop_logging();

// A line may contain text from clients. Control characters and invalid UTF-8 are escaped, and long lines truncated
// (S-504).
void log_at(LogLevel level, std::string_view line);
void log_debug(std::string_view line);
void log_info(std::string_view line);
void log_warning(std::string_view line);
void log_error(std::string_view line);

// Escapes control and invisible characters, and truncates the line, as the log functions do.
std::string escape_line(std::string_view line, LogFormat format);

}  // namespace quorate::server
