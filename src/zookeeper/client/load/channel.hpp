#pragma once

// Runs a Connection over a TCP socket. The owner's event loop decides when to read and write.

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/net/address.hpp"
#include "support/net/poller.hpp"
#include "support/net/stream.hpp"
#include "zookeeper/client/io/sasl_login.hpp"
#include "zookeeper/client/io/tls_connector.hpp"
#include "zookeeper/client/load/connection.hpp"

namespace quorate::client {

// One address of a server, and how to talk to it.
struct Destination {
  net::Address address;
  std::string host{};                         // The name that the user gave, which the server's certificate must match.
  std::shared_ptr<const TlsConnector> tls{};  // Null for plaintext.
  zk::SaslOptions sasl{};                     // Used by Channel, which blocks while it waits for the KDC.

  // Starts to connect; establish_stream() continues.
  [[nodiscard]] Result<net::Stream> connect() const;
};

class Channel {
 public:
  // Starts to connect and registers with the poller; the handshake follows by itself.
  static Result<Channel> open(const Destination& server, const Settings& settings, net::Poller& poller, net::Tag tag);

  // Reads once into `buffer`, which must stay unchanged until Connection::next() has returned false. Returns true if
  // there may be more to read.
  bool read(std::span<char> buffer);
  // Sends as much of the connection's output as the socket accepts.
  void flush();
  // Call when the poller reports that the socket is writable.
  void on_output();
  void tick(MonoTime now);

  [[nodiscard]] Connection& connection() { return connection_; }
  [[nodiscard]] const Connection& connection() const { return connection_; }
  // The error that made this channel unusable, or null.
  [[nodiscard]] const Error* failure() const;

 private:
  Channel(net::Stream stream, const Settings& settings) : stream_(std::move(stream)), connection_(settings) {}

  net::Stream stream_;
  Connection connection_;
  // Null without SASL. It is kept after the login, because the connection holds a view of its held() bytes.
  std::unique_ptr<SaslLogin> login_;
  bool is_connected_ = false;
  bool is_blocked_ = false;
  std::optional<Error> failure_;
};

// Resolves a list "host:port,host:port". Names that do not resolve are skipped, and it fails if none resolves. An error
// names the faulty part.
Result<std::vector<Destination>> resolve_servers(std::string_view servers,
                                                 const std::shared_ptr<const TlsConnector>& tls = nullptr);

}  // namespace quorate::client
