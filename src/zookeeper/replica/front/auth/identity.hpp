#pragma once

// The authentication data that a Front exchanges with the server's I/O code. The front decides what an identity may do.
// The I/O code verifies identities, because certificates and SASL mechanisms need files, clocks and randomness.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "support/base/ids.hpp"
#include "zookeeper/replica/common/mailbox.hpp"

namespace quorate::replica {

struct VerifiedIdentity {
  std::string scheme;  // "sasl", "x509" or "digest".
  std::string id;
  bool is_super = false;    // The superuser bypasses all ACLs.
  std::string permit = {};  // If not empty, the client also gets a credential with the scheme "quorate" and this id.
};

// The size limit for a SASL token. It allows for Active Directory's Kerberos tickets, which take up to 48 KB.
inline constexpr std::size_t sasl_token_bytes_max = 64U << 10;

// One client message of a SASL exchange (protocol 6.7). The connection is paused until Front::answer_sasl() is called.
struct SaslToken {
  ConnectionRef connection;
  std::string peer_ip;
  SessionId session{};
  std::string bytes;
  bool is_first = false;  // Whether this token begins a new exchange.
};

struct SaslAnswer {
  enum class Kind : std::uint8_t {
    challenge,  // The exchange goes on.
    accepted,   // The exchange is complete, and the client is `identity`.
    rejected,   // The credentials are wrong. Clients treat this as final.
    limited,    // A limit prevented the check. The connection closes without a reply, so the client retries.
  };
  Kind kind = Kind::rejected;
  std::string token = {};  // The token to send to the client.
  VerifiedIdentity identity = {};
  MonoTime turn{};  // The answer is delayed until this time.
};

// Returns the time at which a digest login from `address` may take effect, which is `now` if there is no delay. If it
// returns nullopt, the connection closes without a reply, so that the client retries.
using DigestLimit = std::function<std::optional<MonoTime>(const std::string& address, SessionId session,
                                                          const VerifiedIdentity& identity, MonoTime now)>;

}  // namespace quorate::replica
