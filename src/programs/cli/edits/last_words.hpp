#pragma once

#include <array>
#include <csignal>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "support/base/generic/immovable.hpp"

namespace quorate::cli::edits {

// While this object exists, SIGINT, SIGTERM and SIGHUP print a message about the state that the command leaves behind,
// and then terminate the process as usual. A process has at most one instance.
class LastWords : private Immovable {
 public:
  LastWords(std::string_view command, std::string_view state);
  ~LastWords();

  // Replaces the message. Call it before sending a request that would make the previous message wrong.
  void set(std::string_view state);

 private:
  const std::string command_;
  // Old messages are kept, because a signal handler on another thread may still be reading one.
  std::deque<std::string> lines_;
  std::array<std::pair<int, struct sigaction>, 3> signals_{{{SIGINT, {}}, {SIGTERM, {}}, {SIGHUP, {}}}};
};

}  // namespace quorate::cli::edits
