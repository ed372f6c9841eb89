#pragma once

#include <array>
#include <csignal>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::cli::edits {

// While it exists, SIGINT, SIGTERM and SIGHUP print what state the command leaves behind, and then end the process as
// usual. A process has at most one.
class LastWords {
 public:
  LastWords(std::string_view command, std::string_view state);
  ~LastWords();
  LastWords(const LastWords&) = delete;
  LastWords& operator=(const LastWords&) = delete;

  // Call it before the first request that makes the earlier state untrue.
  void set(std::string_view state);

 private:
  const std::string command_;
  std::deque<std::string> lines_;  // A handler on another thread may still read an earlier one.
  std::array<std::pair<int, struct sigaction>, 3> signals_{{{SIGINT, {}}, {SIGTERM, {}}, {SIGHUP, {}}}};
};

}  // namespace quorate::cli::edits
