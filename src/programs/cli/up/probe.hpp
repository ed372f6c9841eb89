#pragma once

// Sends `mntr` to a server and reads the answer without blocking.

#include <optional>
#include <string>

#include "support/net/address.hpp"
#include "support/net/poller.hpp"
#include "support/net/stream.hpp"

namespace quorate::cli::up {

class Probe {
 public:
  // Starts a new request, and drops any request in progress.
  void ask(const net::Address& server, net::Poller& poller, net::Tag tag);
  void drop() { stream_.reset(); }
  [[nodiscard]] bool is_under_way() const { return stream_.has_value(); }

  // Call this when the poller reports the tag. Returns nothing until the answer is complete, and an empty string on
  // failure.
  std::optional<std::string> proceed();

 private:
  std::optional<std::string> end();

  std::optional<net::Stream> stream_;
  bool has_asked_ = false;
  std::string answer_;
};

}  // namespace quorate::cli::up
