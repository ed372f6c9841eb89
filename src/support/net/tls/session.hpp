#pragma once

// TLS on a net::Stream. accept() or connect() attaches a session to the stream; handshake() is then called on every
// report of the poller until it is done; after that Stream::read() and Stream::send() carry plaintext. Nothing here
// blocks, and time limits are the caller's. Renegotiation and session resumption are off.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/stream.hpp"
#include "support/net/tls/context.hpp"

namespace quorate::net::tls {

// The most bytes that the other side may send in a handshake, including its certificates.
inline constexpr std::size_t handshake_bytes_max = 128U << 10;

// Whether a client has started with TLS or plaintext, on a port that accepts both. detect() consumes no input.
enum class Opening : std::uint8_t { nothing_yet, tls, plaintext, ended };
Opening detect(const Stream& stream);

void accept(Stream& stream, ContextPtr context);
// `host` is the name or address that the other side's certificate must be valid for, if `verifies_host`. A name is
// also sent as the server name (SNI). The stream may still be connecting.
void connect(Stream& stream, ContextPtr context, const std::string& host, bool verifies_host);

// Continues the handshake: true if it is done, false if it waits for the socket (Interest::input_or_output). When it
// is done, read once without waiting for the poller, because data may have come with the last handshake message. An
// error names the reason, such as "certificate has expired"; close the stream then.
//
// In TLS 1.3 the connecting side is done before its certificate has been checked. If that is refused, a later read
// ends as broken, and failure_of() has the reason.
Result<bool> handshake(Stream& stream);
// Why TLS broke the stream; empty if it has not, or if the stream is plaintext.
std::string failure_of(const Stream& stream);

// The rest is for streams whose handshake is done.

struct Established {
  std::string protocol;      // "TLSv1.3"
  std::string cipher_suite;  // Its Java name.
  // The subject of the other side's verified certificate, as Java's X500Principal.getName() writes it (RFC 2253).
  std::optional<std::string> subject;
  std::optional<std::string> pre_shared_key;  // The identity of the key that both sides proved to have.
};
Established established(const Stream& stream);

// Returns whether the other side has a certificate that is valid for this name or address. It does no DNS lookup.
bool peer_matches_host(const Stream& stream, const std::string& host);

// On the accepting side, returns the certificates that the client has sent, in DER, starting with its own.
std::vector<std::string> client_chain(const Stream& stream);

}  // namespace quorate::net::tls
