#pragma once

// One side of the SASL exchange between two servers, without I/O (docs/internals/formats/peer.md). Authentication is
// mutual: each side succeeds only when the other has proved that it knows the password.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "auth/sasl.hpp"
#include "base/bytes.hpp"
#include "base/result.hpp"
#include "server/config/peer_security_config.hpp"

namespace quorate::server {

class PeerSasl {
 public:
  static constexpr std::string_view mark = "QUORSASL";
  static constexpr std::size_t token_bytes_max = 4096;  // RFC 2831
  enum class Role : std::uint8_t { connecting, accepting };

  // `config` outlives the exchange. The connecting side appends its first message to `output`.
  PeerSasl(const PeerSaslConfig& config, Role role, std::string& output);

  // Removes whole messages from the front of `input`, and appends the answers to `output`. Returns true once the peer
  // is authenticated, and the rest of `input` is then not SASL. After an error, send `output` and close the connection.
  Result<bool> take(ByteView& input, std::string& output);

 private:
  enum class Status : std::uint8_t { in_progress, success, failure };

  static void encode(std::string& output, Status status, std::string_view token);
  Result<bool> answer(Status status, std::string_view token, std::string& output);

  Role role_;
  Result<auth::SaslExchange> exchange_;
  int messages_ = 0;
};

}  // namespace quorate::server
