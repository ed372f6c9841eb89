#pragma once

// The byte stream to one server, in plaintext or under TLS. Nothing here blocks.

#include <memory>
#include <string>
#include <utility>

#include "support/base/generic/immovable.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/stream.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::client {

// A socket made by connect_tcp(). While this object lives, the socket is registered to be closed in a forked child.
class Transport : private Immovable {
 public:
  explicit Transport(net::Stream stream) : stream_(std::move(stream)) {}
  ~Transport();

  // The stream can be read and written once establish_stream() has returned true.
  [[nodiscard]] net::Stream& stream() { return stream_; }

 private:
  net::Stream stream_;
};

// Starts a TCP connection, with TLS to `host` unless `tls` is null. A forked child closes its copy of the socket at
// once (T-15).
Result<std::unique_ptr<Transport>> connect_tcp(const net::Address& address, const TlsConnector* tls,
                                               const std::string& host);

// How many forks lie between this process and the one that first called this function.
[[nodiscard]] unsigned fork_depth();

}  // namespace quorate::client
