#include "programs/cli/edits/last_words.hpp"

#include <atomic>
#include <fmt/format.h>
#include <unistd.h>

#include "programs/cli/connect/terminal.hpp"

namespace quorate::cli::edits {
namespace {

std::atomic<const std::string*> last_line{nullptr};
std::atomic<bool> is_saying_last_line{false};

void say_last_line(int number) {
  is_saying_last_line = true;
  if (const std::string* line = last_line) {
    [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, line->data(), line->size());
  }
  (void)std::raise(number);
}

// Sets the message that the signal handler prints. If the handler is already running, this blocks until the process
// dies, because further work would make the printed message wrong.
void publish_last_line(const std::string* line) {
  last_line = line;
  while (is_saying_last_line) {
    (void)::pause();
  }
}

}  // namespace

LastWords::LastWords(std::string_view command, std::string_view state) : command_(command) {
  set(state);
  struct sigaction say{};
  say.sa_handler = say_last_line;
  say.sa_flags = static_cast<int>(SA_RESETHAND);
  for (auto& [number, former] : signals_) {
    if (::sigaction(number, nullptr, &former) == 0 && former.sa_handler != SIG_IGN) {
      (void)::sigaction(number, &say, nullptr);
    }
  }
}

LastWords::~LastWords() {
  for (const auto& [number, former] : signals_) {
    (void)::sigaction(number, &former, nullptr);
  }
  publish_last_line(nullptr);
}

void LastWords::set(std::string_view state) {
  const char* const after_progress = ::isatty(STDERR_FILENO) != 0 ? "\n" : "";
  lines_.push_back(fmt::format("{}quorate {}: interrupted; {}\n", after_progress, command_, for_stderr(state)));
  publish_last_line(&lines_.back());
}

}  // namespace quorate::cli::edits
