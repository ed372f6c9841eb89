#pragma once

#include <cstddef>
#include <mutex>
#include <string>

#include "support/net/waker.hpp"

namespace quorate::cli::shell {

// Passes the text of watch events from the client's callback thread to the shell's thread, which prints it between
// commands and while waiting for input. Once 1 MiB is buffered, further events are dropped and counted.
class Notices {
 public:
  void post(const std::string& text);
  [[nodiscard]] std::string take();
  // A file descriptor that is readable while take() has text to return.
  [[nodiscard]] int descriptor() const { return waker_.number(); }

 private:
  net::Waker waker_;
  std::mutex mutex_;
  std::string text_;
  std::size_t dropped_ = 0;
};

}  // namespace quorate::cli::shell
