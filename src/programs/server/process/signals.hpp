#pragma once

// Delivers signals to the event loop. SIGTERM and SIGINT request a stop, SIGHUP is counted, and SIGPIPE is ignored.

#include <cstdint>

#include "support/net/signal_reader.hpp"

namespace quorate::server {

// The number of SIGHUPs that Signals::take_stop() has read. SIGHUP requests a reload of certificates and SASL users.
// Any thread may call it.
std::uint64_t hangup_count();

class Signals {
 public:
  // Blocks the signals in this thread and in all threads that it starts later. Construct it before starting any thread.
  Signals() = default;
  // Returns true, and notifies the service manager, if a stop was requested since the last call.
  bool take_stop();
  [[nodiscard]] int number() const { return reader_.number(); }

 private:
  net::SignalReader reader_;
};

}  // namespace quorate::server
