// S-504: what clients say never reaches a terminal or a log parser as anything but text.

#include "programs/server/process/logging.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <fcntl.h>
#include <future>
#include <gtest/gtest.h>
#include <string>
#include <unistd.h>
#include <vector>

#include "programs/server/process/audit_formatter.hpp"

namespace quorate::server {
namespace {

TEST(logging, control_characters_and_broken_text_are_escaped) {
  struct Case {
    std::string line;
    std::string text;
    std::string json;
  };
  const std::vector<Case> cases = {
      {"plain /path", "plain /path", "plain /path"},
      {"a\nb\r\t", "a\\x0ab\\x0d\\x09", "a\\\\x0ab\\\\x0d\\\\x09"},
      {"\x1b[31mred", "\\x1b[31mred", "\\\\x1b[31mred"},
      {std::string("nul\0", 4), "nul\\x00", "nul\\\\x00"},
      {"\x7f", "\\x7f", "\\\\x7f"},
      {"say \"hi\" \\", "say \"hi\" \\", "say \\\"hi\\\" \\\\"},
      {"\xC3\xA4\xE2\x82\xAC", "\xC3\xA4\xE2\x82\xAC", "\xC3\xA4\xE2\x82\xAC"},
      {"\xC2\x9B", "\\xc2\\x9b", "\\\\xc2\\\\x9b"},                         // A C1 control: some terminals obey it.
      {"a\xE2\x80\xAE\xE2\x80\xAC", "a\\u202E\\u202C", "a\\u202E\\u202C"},  // These reorder the line.
      {"a\xE2\x80\xA8", "a\\u2028", "a\\u2028"},
      {"\xFF\xC3", "\\xff\\xc3", "\\\\xff\\\\xc3"},
  };
  for (const Case& sample : cases) {
    EXPECT_EQ(escape_line(sample.line, LogFormat::text), sample.text);
    EXPECT_EQ(escape_line(sample.line, LogFormat::json), sample.json);
  }
}

TEST(logging, only_valid_utf8_is_passed_on) {
  EXPECT_EQ(escape_line("\xED\xA0\x80", LogFormat::json), R"(\\xed\\xa0\\x80)") << "a surrogate";
  EXPECT_EQ(escape_line("\xE0\x80\xAF", LogFormat::json), R"(\\xe0\\x80\\xaf)") << "an overlong form";
  EXPECT_EQ(escape_line("\xF0\x80\x80\xAF", LogFormat::text), R"(\xf0\x80\x80\xaf)") << "an overlong form";
  EXPECT_EQ(escape_line("\xF4\x90\x80\x80", LogFormat::text), R"(\xf4\x90\x80\x80)") << "above U+10FFFF";
  EXPECT_EQ(escape_line("\xEF\xBF\xBD\xF4\x8F\xBF\xBF", LogFormat::json), "\xEF\xBF\xBD\xF4\x8F\xBF\xBF");
}

TEST(logging, overlong_lines_are_cut) {
  for (const LogFormat format : {LogFormat::text, LogFormat::json}) {
    const std::string line = escape_line(std::string(1'000'000, '\n'), format);
    EXPECT_LT(line.size(), 4000U);
    EXPECT_TRUE(line.ends_with("..."));
    std::string soft_hyphens;
    while (soft_hyphens.size() < 3000) {
      soft_hyphens += "\xC2\xAD";
    }
    EXPECT_LT(escape_line(soft_hyphens, format).size(), 4000U);
    EXPECT_TRUE(escape_line(soft_hyphens, format).ends_with("\\u00AD..."));
  }
}

TEST(logging, the_audit_log_shows_characters_that_reorder_a_line) {
  for (const LogFormat format : {LogFormat::text, LogFormat::json}) {
    replica::AuditEvent event;
    event.user = "\xE2\x81\xA6u\xE2\x81\xA9";
    event.znode = "/a\xE2\x80\xAEz\xE2\x80\xAC";
    std::string line;
    AuditFormatter(format).append(line, WallTime{}, event);
    EXPECT_TRUE(line.contains(R"(\u2066u\u2069)") && line.contains(R"(/a\u202Ez\u202C)")) << line;
  }
}

// R-005, F-608, K-20: lines are lost, and nobody waits for them.
TEST(logging, a_reader_that_has_stopped_reading_holds_nobody_up) {
  std::array<int, 2> pipe{};
  ASSERT_EQ(::pipe2(pipe.data(), O_CLOEXEC), 0);
  const int before = ::dup(STDERR_FILENO);
  ASSERT_EQ(::dup2(pipe[1], STDERR_FILENO), STDERR_FILENO);
  ::close(pipe[1]);
  constexpr std::size_t lines = 1000;
  constexpr std::size_t line_bytes = 1000;  // Far more than a pipe holds.
  std::future<void> done = std::async(std::launch::async, [] {
    start_logging(LogLevel::info, LogFormat::text);
    for (std::size_t line = 0; line < lines; ++line) {
      log_info(std::string(line_bytes, 'x'));
    }
    stop_logging();
  });
  EXPECT_EQ(done.wait_for(std::chrono::seconds(20)), std::future_status::ready);
  ASSERT_EQ(::dup2(before, STDERR_FILENO), STDERR_FILENO);
  ::close(before);
  std::size_t read = 0;  // Whoever is stuck goes on now.
  std::array<char, 4096> buffer{};
  for (ssize_t got = 1; got > 0; read += static_cast<std::size_t>(got)) {
    got = ::read(pipe[0], buffer.data(), buffer.size());
    ASSERT_GE(got, 0);
  }
  ::close(pipe[0]);
  EXPECT_GT(read, line_bytes);
  EXPECT_LT(read, lines * line_bytes);
}

}  // namespace
}  // namespace quorate::server
