#pragma once

// One side of the SASL exchange between two servers, without I/O (docs/internals/formats/peer.md). Authentication is
// mutual: each side succeeds only when the other has proved that it knows the password or the Kerberos key.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "programs/server/config/peer_security_config.hpp"
#include "programs/server/peers/peer_mechanism.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

class PeerSasl {
 public:
  static constexpr std::string_view mark = "QUORSASL";
  enum class Role : std::uint8_t { connecting, accepting };

  PeerSasl(std::unique_ptr<PeerMechanism> mechanism, Role role);
  // Uses DIGEST-MD5 with the passwords of `config`, which outlives the exchange.
  PeerSasl(const PeerSaslConfig& config, Role role);

  // Removes whole messages from the front of `input`, and appends the answers to `output`. Returns true once the peer
  // is authenticated, and the rest of `input` is then not SASL. After an error, send `output` and close the connection.
  Result<bool> take(ByteView& input, std::string& output);
  // Whether it is this side's turn to send. If so, call take() again soon, even without new input.
  [[nodiscard]] bool is_computing() const { return unanswered_.has_value(); }
  // After Kerberos has succeeded on the accepting side, returns the peer's principal.
  [[nodiscard]] const std::string& principal() const { return principal_; }

 private:
  enum class Status : std::uint8_t { in_progress, success, failure };
  struct Message {
    Status status;
    std::string token;
  };

  static void encode(std::string& output, Status status, std::string_view token);
  // Moves the first message of `input` to `unanswered_`, if it is complete.
  Result<void> decode(ByteView& input);
  Result<bool> answer(Status status, const Result<PeerMechanism::Step>& next, std::string& output);

  std::unique_ptr<PeerMechanism> mechanism_;
  Role role_;
  std::optional<Message> unanswered_;
  bool awaits_verdict_ = false;  // GSSAPI ends with a token of the connecting side, which the other side confirms.
  std::string principal_;
  int messages_ = 0;
};

}  // namespace quorate::server
