#include "programs/cli/up/terminal.hpp"

#include <array>
#include <cerrno>
#include <cstdio>
#include <fmt/format.h>
#include <string_view>
#include <sys/ioctl.h>
#include <unistd.h>

#include "support/base/text.hpp"

namespace quorate::cli::up {

namespace {

bool is_ours(int descriptor) {
  return ::isatty(descriptor) == 1 && ::tcgetpgrp(descriptor) == ::getpgrp();
}

std::size_t columns() {
  winsize size{};
  const bool is_known = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return is_known ? size.ws_col : 80;
}

void print(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  std::fflush(stdout);
}

}  // namespace

Screen::Screen(bool is_silent) : has_table_(!is_silent && is_ours(STDOUT_FILENO)), is_silent_(is_silent) {}

void Screen::erase_table() {
  if (lines_ > 0) {
    print(fmt::format("\x1b[{}F\x1b[J", lines_));  // Move up to the table's first line, and clear from there.
  }
  lines_ = 0;
}

void Screen::say(const std::string& lines) {
  const std::string table = table_;
  erase_table();
  table_.clear();
  print(is_silent_ ? "" : lines);
  show(table);
}

void Screen::show(const std::string& table) {
  if (!has_table_ || table == table_) {
    return;
  }
  erase_table();
  table_ = table;
  // Truncate long lines, because a wrapped line would make erase_table() move up too few rows.
  const std::size_t width = columns();
  std::string cut;
  for (std::string_view rest = table; !rest.empty(); ++lines_) {
    cut.append(take_field(rest, '\n').substr(0, width)).push_back('\n');
  }
  print(cut);
}

Keyboard::Keyboard(bool is_wanted) {
  termios settings{};
  if (!is_wanted || !is_ours(STDIN_FILENO) || ::tcgetattr(STDIN_FILENO, &settings) != 0) {
    return;
  }
  former_ = settings;
  settings.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
  settings.c_cc[VMIN] = 1;
  settings.c_cc[VTIME] = 0;
  settings.c_cc[VSUSP] = _POSIX_VDISABLE;  // Disable Ctrl-Z, which would leave the terminal without echo.
  (void)::tcsetattr(STDIN_FILENO, TCSANOW, &settings);
}

Keyboard::~Keyboard() {
  if (former_) {
    (void)::tcsetattr(STDIN_FILENO, TCSANOW, &*former_);
  }
}

std::optional<std::string> Keyboard::read() {
  std::array<char, 64> keys;
  const ssize_t count = ::read(STDIN_FILENO, keys.data(), keys.size());
  if (count < 0 && errno == EINTR) {
    return std::string();
  }
  return count > 0 ? std::optional(std::string(keys.data(), static_cast<std::size_t>(count))) : std::nullopt;
}

}  // namespace quorate::cli::up
