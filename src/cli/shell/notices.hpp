#pragma once

#include <cstddef>
#include <mutex>
#include <string>

#include "net/waker.hpp"

namespace quorate::cli::shell {

// Carries the text of watch events from the client's callback thread to the shell's, which prints it between commands
// and while it waits for input. It holds 1 MiB; beyond that, events are only counted.
class Notices {
 public:
  void post(const std::string& text);
  [[nodiscard]] std::string take();
  // Readable while there is something to take.
  [[nodiscard]] int descriptor() const { return waker_.number(); }

 private:
  net::Waker waker_;
  std::mutex mutex_;
  std::string text_;
  std::size_t dropped_ = 0;
};

}  // namespace quorate::cli::shell
