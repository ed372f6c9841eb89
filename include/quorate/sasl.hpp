#pragma once

// How a client logs in with SASL (Options::sasl). It logs in on every connection, before any call. If the server
// refuses the login or cannot prove its own identity, the client ends in the state auth_failed.

#include <cstdint>
#include <quorate/error.hpp>
#include <string>

namespace quorate::zk {

struct SaslOptions {
  enum class Mechanism : std::uint8_t { none, digest_md5, gssapi };
  Mechanism mechanism = Mechanism::none;  // It must be the one that the servers use.

  // DIGEST-MD5.
  std::string user{};
  std::string password{};

  // GSSAPI. The realm and its KDCs are those of /etc/krb5.conf, or of the file in KRB5_CONFIG. While no KDC answers,
  // the client keeps trying as it does while no server answers.
  std::string principal{};     // Empty: that of the ticket cache, or the first one in the keytab.
  std::string keytab{};        // If set, the client gets and renews its own tickets.
  std::string ticket_cache{};  // Used without a keytab. Empty: the default one, which kinit fills.
  // The servers' principal without its realm: "zookeeper", to which each server's host is added, or "zookeeper/host".
  std::string service = "zookeeper";
};

// The login in a section of a JAAS file, as the Java client reads it. Errors: bad_arguments.
[[nodiscard]] Result<SaslOptions> sasl_from_jaas(const std::string& path, const std::string& section = "Client");

}  // namespace quorate::zk
