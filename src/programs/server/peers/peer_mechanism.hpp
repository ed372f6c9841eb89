#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::server {

// One side of a SASL mechanism on the peer port. It computes the tokens that PeerSasl carries, and never blocks.
class PeerMechanism {
 public:
  struct Step {
    std::string token;           // The token to send.
    bool is_complete = false;    // The other side has been authenticated.
    std::string principal = {};  // Who it is, on the accepting side of Kerberos.
  };

  virtual ~PeerMechanism() = default;

  // Takes the other side's token, which is empty for the connecting side's first step. If it returns nothing, the
  // result is not ready yet, and the call has to be repeated with the same token.
  [[nodiscard]] virtual std::optional<Result<Step>> step(std::string_view token) = 0;
  // Call this when the other side reports a failure. It returns the likely cause.
  [[nodiscard]] virtual std::string on_refusal() = 0;
  [[nodiscard]] virtual std::size_t token_bytes_max() const = 0;
};

}  // namespace quorate::server
