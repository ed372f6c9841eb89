#pragma once

// A Connection over TCP: the thin shell that moves its bytes. The owner's loop says when.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "client/io/sasl_login.hpp"
#include "client/io/tls_connector.hpp"
#include "client/load/connection.hpp"
#include "net/address.hpp"
#include "net/poller.hpp"
#include "net/stream.hpp"

namespace quorate::client {

// One address of a server, and how to talk to it.
struct Destination {
  net::Address address;
  std::string host{};                         // As the user named it, which is what its certificate must say.
  std::shared_ptr<const TlsConnector> tls{};  // Null for plaintext.
  zk::SaslOptions sasl{};                     // For a Channel, which waits for the KDC if it has to.

  // Starts to connect; establish_stream() continues.
  [[nodiscard]] Result<net::Stream> connect() const;
};

class Channel {
 public:
  // Starts to connect and registers with the poller; the handshake follows by itself.
  static Result<Channel> open(const Destination& server, const Settings& settings, net::Poller& poller, net::Tag tag);

  // One read into `buffer`, which stays in use until the connection has been emptied with next(). True: there may be
  // more to read.
  bool read(std::span<char> buffer);
  // Sends what the connection has ready, as far as there is room.
  void flush();
  // The poller reported `output`.
  void on_output();
  void tick(MonoTime now);

  [[nodiscard]] Connection& connection() { return connection_; }
  [[nodiscard]] const Connection& connection() const { return connection_; }
  // Why this channel is of no more use; null while it is.
  [[nodiscard]] const Error* failure() const;

 private:
  Channel(net::Stream stream, const Settings& settings) : stream_(std::move(stream)), connection_(settings) {}

  net::Stream stream_;
  Connection connection_;
  std::unique_ptr<SaslLogin> login_;  // Null without SASL. It stays, because the connection views what it held back.
  bool is_connected_ = false;
  bool is_blocked_ = false;
  std::optional<Error> failure_;
};

// "host:port,host:port", resolved; names that are unknown are left out, unless all are. An error names the part that is
// wrong.
Result<std::vector<Destination>> resolve_servers(std::string_view servers,
                                                 const std::shared_ptr<const TlsConnector>& tls = nullptr);

}  // namespace quorate::client
