#include "cli/connect/terminal.hpp"

#include <cerrno>
#include <cstdio>
#include <fmt/format.h>
#include <system_error>
#include <unistd.h>

#include "base/utf8.hpp"
#include "server/process/exit_codes.hpp"

namespace quorate::cli {

namespace {

std::unexpected<zk::Error> stdout_error() {
  return zk::error(zk::Code::system_error,
                   "cannot write to standard output: " + std::generic_category().message(errno));
}

}  // namespace

std::size_t printable_length(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  if (lead < 0x80) {
    return lead >= 0x20 && lead != 0x7F ? 1 : 0;
  }
  const std::size_t length = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  const std::string_view character = text.substr(0, length);
  std::string storage;
  if (character.size() < length || as_utf8(character, storage).data() != character.data()) {
    return 0;
  }
  const bool is_c1 = character <= "\xC2\x9F";
  const bool is_bidi = character.starts_with("\xE2\x80")   ? character[2] >= '\xAA' && character[2] <= '\xAE'
                       : character.starts_with("\xE2\x81") ? character[2] >= '\xA6' && character[2] <= '\xA9'
                                                           : false;
  return is_c1 || is_bidi ? 0 : length;
}

std::string escape_controls(std::string_view text, Lines lines) {
  std::string escaped;
  escaped.reserve(text.size());
  while (!text.empty()) {
    const bool is_kept = lines == Lines::keep && (text.front() == '\n' || text.front() == '\t');
    const std::size_t length = is_kept ? 1 : printable_length(text);
    if (length == 0) {
      escaped += fmt::format("\\x{:02x}", static_cast<unsigned char>(text.front()));
    } else {
      escaped += text.substr(0, length);
    }
    text.remove_prefix(length == 0 ? 1 : length);
  }
  return escaped;
}

bool stdout_is_terminal() {
  static const bool is_terminal = ::isatty(STDOUT_FILENO) != 0;
  return is_terminal;
}

std::string for_stdout(std::string_view text, Lines lines) {
  return stdout_is_terminal() ? escape_controls(text, lines) : std::string(text);
}

zk::Result<void> write_stdout(std::string_view bytes) {
  if (!bytes.empty() && std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size()) {
    return stdout_error();
  }
  return {};
}

zk::Result<void> flush_stdout() {
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) {
    return stdout_error();
  }
  return {};
}

void print_line(std::string_view text, Lines lines) {
  (void)write_stdout(for_stdout(text, lines) + "\n");
}

void report(std::string_view command, std::string_view message) {
  (void)std::fflush(stdout);  // Keeps the order where both streams go to one file.
  (void)std::fputs(fmt::format("quorate {}: {}\n", command, escape_controls(message)).c_str(), stderr);
}

int report_failure(std::string_view command, const zk::Error& error) {
  report(command, zk::to_string(error));
  return static_cast<int>(error.code == zk::Code::bad_arguments ? server::ExitCode::invalid_config
                                                                : server::ExitCode::unexpected);
}

}  // namespace quorate::cli
