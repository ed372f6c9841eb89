#pragma once

// The byte stream to one server, in plaintext or under TLS. Nothing here blocks.

#include <memory>
#include <span>
#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "client/io/tls_connector.hpp"
#include "net/address.hpp"
#include "net/stream.hpp"

namespace quorate::client {

class Transport {
 public:
  Transport() = default;
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;
  virtual ~Transport() = default;

  // What to poll, edge-triggered, for input and output.
  [[nodiscard]] virtual int descriptor() const = 0;
  // Called whenever the descriptor is ready, until it returns true: the stream can then be read and written.
  virtual Result<bool> establish() = 0;
  // `blocked` means that nothing more can be done before the descriptor is ready again.
  virtual net::Transfer read(std::span<char> into) = 0;
  virtual net::Transfer send(ByteView bytes) = 0;
  [[nodiscard]] virtual std::string describe_end(const net::Transfer& end) const = 0;
};

// Starts a TCP connection, with TLS to `host` unless `tls` is null. A forked child closes its copy of the socket at
// once (T-15).
Result<std::unique_ptr<Transport>> connect_tcp(const net::Address& address, const TlsConnector* tls,
                                               const std::string& host);

// How many forks lie between this process and the one that first called this function.
[[nodiscard]] unsigned fork_depth();

}  // namespace quorate::client
