#pragma once

#include <optional>

#include "support/net/descriptor.hpp"

namespace quorate::net {

// Turns SIGTERM, SIGINT and SIGHUP into input for an event loop. It makes the process ignore SIGPIPE, SIGQUIT and
// SIGXFSZ.
class SignalReader {
 public:
  // Blocks the signals in this thread and in all threads that it starts later. Construct it before starting any thread.
  SignalReader();
  // Returns the number of the next pending signal, if there is one. It never waits.
  [[nodiscard]] std::optional<int> take();
  // Whether the terminal has sent the last signal, which the whole foreground process group has then received.
  [[nodiscard]] bool was_from_terminal() const { return was_from_terminal_; }
  // The descriptor that is readable while a signal is pending.
  [[nodiscard]] int number() const { return events_.number(); }

 private:
  Descriptor events_;
  bool was_from_terminal_ = false;
};

}  // namespace quorate::net
