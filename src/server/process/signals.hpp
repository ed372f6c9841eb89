#pragma once

// Signals as input of the loop: SIGTERM and SIGINT ask for a stop; SIGHUP is counted; SIGPIPE means nothing here.

#include <cstdint>

#include "net/descriptor.hpp"

namespace quorate::server {

// How often Signals::take_stop() has met SIGHUP, which asks for a reload of certificates and SASL users. Any thread may
// call it.
std::uint64_t hangup_count();

class Signals {
 public:
  // Blocks the signals for this thread and all that it starts from now on, so it stands before any thread.
  Signals();
  // True if a stop was asked for since the last call; the service manager is then told of it.
  bool take_stop();
  [[nodiscard]] int number() const { return events_.number(); }

 private:
  net::Descriptor events_;
};

}  // namespace quorate::server
