#include "programs/server/process/logging.hpp"

#include <array>
#include <cstddef>
#include <memory>
#include <mutex>
#include <poll.h>
#include <shared_mutex>
#include <spdlog/async.h>
#include <spdlog/async_logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <string>
#include <unistd.h>
#include <utility>

#include "support/base/display/visible.hpp"
#include "support/base/text.hpp"
#include "support/base/utf8.hpp"

namespace quorate::server {

namespace {

constexpr std::size_t queue_lines = 8192;
// A pipe takes a line of up to PIPE_BUF (4096) bytes at once or not at all, so poll() tells whether a write would
// stall.
constexpr std::size_t line_bytes_max = 3500;

// Writes to standard error. While that is stalled, lines are dropped and counted.
class PatientSink final : public spdlog::sinks::base_sink<std::mutex> {
 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    if (!is_writable()) {
      ++dropped_;
      return;
    }
    if (dropped_ > 0) {
      write("(" + std::to_string(std::exchange(dropped_, 0)) +
            " log lines were dropped because the output was not being read)\n");
    }
    write(std::string_view(line.data(), line.size()));
  }
  void flush_() override {}

  bool is_writable() {
    pollfd wanted{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    // Wait only for the first line of a stall, so that a shutdown does not wait for each of thousands of lines.
    const bool writable = ::poll(&wanted, 1, stalled_ ? 0 : 200) > 0 && (wanted.revents & POLLOUT) != 0;
    stalled_ = !writable;
    return writable;
  }

  static void write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::write(STDERR_FILENO, bytes.data(), bytes.size());
      if (written <= 0) {
        return;
      }
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
  }

  bool stalled_ = false;
  std::uint64_t dropped_ = 0;
};

struct Logging {
  std::shared_ptr<spdlog::details::thread_pool> pool;
  std::shared_ptr<spdlog::async_logger> logger;
  LogFormat format = LogFormat::text;
};

// Guards the logger against stop_logging(), because the process exits without waiting for its threads.
std::shared_mutex& logging_mutex() {
  static std::shared_mutex mutex;
  return mutex;
}

// The process-wide logger. It is set before other threads start.
Logging& logging() {
  static Logging one;
  return one;
}

spdlog::level::level_enum level_of(LogLevel level) {
  constexpr std::array levels = {spdlog::level::debug, spdlog::level::info, spdlog::level::warn, spdlog::level::err};
  return levels[static_cast<std::size_t>(level)];
}

void log(spdlog::level::level_enum level, std::string_view line) {
  const std::shared_lock lock(logging_mutex());
  Logging& one = logging();
  if (one.logger && one.logger->should_log(level)) {
    one.logger->log(level, escape_line(line, one.format));
  }
}

// Escapes control characters and malformed bytes, and cuts the result at about `bytes_max`.
std::string escape_log_bytes(std::string_view line, LogFormat format, std::size_t bytes_max) {
  std::string out;
  while (!line.empty() && out.size() < bytes_max) {
    const auto byte = static_cast<unsigned char>(line.front());
    const std::size_t length = character_bytes(line);
    // Terminals interpret C1 control characters (U+0080 to U+009F) too.
    const bool control =
        byte < 0x20 || byte == 0x7F || (byte == 0xC2 && length == 2 && static_cast<unsigned char>(line[1]) < 0xA0);
    if (length == 0 || control) {
      out += format == LogFormat::json ? "\\\\x" : "\\x";
      out += bytes_to_hex(line.substr(0, 1));
      line.remove_prefix(1);
      continue;
    }
    if (format == LogFormat::json && (byte == '"' || byte == '\\')) {
      out.push_back('\\');
    }
    out += line.substr(0, length);
    line.remove_prefix(length);
  }
  if (!line.empty()) {
    out += "...";
  }
  return out;
}

}  // namespace

// The escapes of visible_text() are valid in a JSON string too. They make the line longer, and must not be cut in the
// middle, so a line that has become too long is cut earlier and escaped again.
std::string escape_line(std::string_view line, LogFormat format) {
  constexpr std::size_t overshoot_bytes_max = 16;  // The last character and the dots.
  for (std::size_t bytes_max = line_bytes_max;; bytes_max -= bytes_max / 4) {
    if (std::string out = visible_text(escape_log_bytes(line, format, bytes_max));
        out.size() <= line_bytes_max + overshoot_bytes_max) {
      return out;
    }
  }
}

void start_logging(LogLevel level, LogFormat format) {
  Logging& one = logging();
  one.format = format;
  one.pool = std::make_shared<spdlog::details::thread_pool>(queue_lines, 1);
  one.logger = std::make_shared<spdlog::async_logger>("quorate", std::make_shared<PatientSink>(), one.pool,
                                                      spdlog::async_overflow_policy::overrun_oldest);
  one.logger->set_level(level_of(level));
  one.logger->set_pattern(format == LogFormat::json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","message":"%v"})"
                                                    : "%Y-%m-%d %H:%M:%S.%e %-7l %v");
}

void stop_logging() {
  const std::scoped_lock lock(logging_mutex());
  logging() = Logging{};
}

void log_at(LogLevel level, std::string_view line) {
  log(level_of(level), line);
}
void log_debug(std::string_view line) {
  log(spdlog::level::debug, line);
}
void log_info(std::string_view line) {
  log(spdlog::level::info, line);
}
void log_warning(std::string_view line) {
  log(spdlog::level::warn, line);
}
void log_error(std::string_view line) {
  log(spdlog::level::err, line);
}

}  // namespace quorate::server
