#include "programs/cli/connect/progress.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <fmt/format.h>
#include <mutex>
#include <string>
#include <sys/ioctl.h>
#include <unistd.h>

namespace quorate::cli {
namespace {

using ProgressClock = std::chrono::steady_clock;

struct ProgressState {
  std::mutex mutex;
  std::string step;
  std::string unit;
  std::uint64_t total = 0;
  std::atomic<std::uint64_t> done{0};
  ProgressClock::time_point last_output;
  std::size_t shown_bytes = 0;

  // Erases the previous line with blanks, because not every terminal understands escape sequences.
  void show(const std::string& line) {
    if (!line.empty() || shown_bytes > 0) {
      (void)std::fputs(fmt::format("\r{:{}}\r{}", "", shown_bytes, line).c_str(), stderr);
    }
    shown_bytes = line.size();
  }
};

ProgressState& progress_state() {
  static ProgressState state;
  return state;
}

// Truncates the line to the terminal's width, because a wrapped line could not be erased.
std::string fitted_to_terminal(std::string line) {
  winsize size{};
  const std::size_t columns = ::ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
  std::ranges::replace_if(line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  line.resize(std::min(line.size(), columns - 1));
  return line;
}

bool is_in_background() {
  const pid_t foreground = ::tcgetpgrp(STDERR_FILENO);
  return foreground > 0 && foreground != ::getpgrp();
}

void paint_progress(const std::stop_token& stop, const std::string& command) {
  using namespace std::chrono_literals;
  ProgressState& state = progress_state();
  const ProgressClock::time_point began = ProgressClock::now();
  std::condition_variable_any never;
  std::unique_lock lock(state.mutex);
  while (!never.wait_for(lock, stop, 200ms, [&stop] { return stop.stop_requested(); })) {
    const ProgressClock::time_point now = ProgressClock::now();
    if (now < std::max(began, state.last_output) + 1s || is_in_background()) {
      continue;
    }
    const std::uint64_t done = state.done;
    const std::string count =
        state.total > 0 ? fmt::format(", {} of {} {} ({}%)", done, state.total, state.unit, 100 * done / state.total)
                        : fmt::format(", {} {}", done, state.unit);
    state.show(fitted_to_terminal(fmt::format("quorate {}: {} s, {}{}", command, (now - began) / 1s, state.step,
                                              state.unit.empty() ? "" : count)));
  }
  state.show("");
}

}  // namespace

ProgressLine::ProgressLine(std::string_view command) {
  progress_step("starting");
  if (::isatty(STDERR_FILENO) != 0) {
    painter_ = std::jthread(paint_progress, std::string(command));
  }
}

ProgressLine::~ProgressLine() = default;

void progress_step(std::string_view step, std::string_view unit, std::uint64_t total) {
  ProgressState& state = progress_state();
  const std::scoped_lock lock(state.mutex);
  state.step = step;
  state.unit = unit;
  state.total = total;
  state.done = 0;
}

void progress_add(std::uint64_t count) {
  progress_state().done += count;
}

void progress_hide() {
  ProgressState& state = progress_state();
  const std::scoped_lock lock(state.mutex);
  state.last_output = ProgressClock::now();
  state.show("");
}

}  // namespace quorate::cli
