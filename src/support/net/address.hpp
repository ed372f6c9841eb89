#pragma once

// An IPv4 or IPv6 address with a port, in the operating system's representation.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::net {

class Address {
 public:
  Address() = default;
  Address(const sockaddr* address, socklen_t bytes);

  // The host as text: "127.0.0.1", "::1"; an IPv4 address mapped into IPv6 is shown as IPv4.
  [[nodiscard]] std::string host() const;
  [[nodiscard]] std::uint16_t port() const;
  void set_port(std::uint16_t port);
  [[nodiscard]] bool is_loopback() const;

  [[nodiscard]] const sockaddr* data() const { return reinterpret_cast<const sockaddr*>(&storage_); }
  [[nodiscard]] socklen_t size() const { return bytes_; }
  [[nodiscard]] int family() const { return storage_.ss_family; }

  friend bool operator==(const Address& a, const Address& b) { return a.host() == b.host() && a.port() == b.port(); }

 private:
  sockaddr_storage storage_{};
  socklen_t bytes_ = 0;
};

// Returns "host:port", with an IPv6 host in brackets.
std::string describe(const Address& address);

// Parses a numeric IP address without a DNS lookup. Returns nothing if `host` is a name.
std::optional<Address> parse_address(std::string_view host, std::uint16_t port);

// Returns all addresses of a host name or numeric address. "" and "*" mean every interface. It may block on DNS, so use
// it at startup and never on an event loop.
Result<std::vector<Address>> resolve(std::string_view host, std::uint16_t port);

// The parts of "host:port" or "[v6]:port". A bare "host" gets the default port.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;

  friend bool operator==(const HostPort&, const HostPort&) = default;
};
Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port);

}  // namespace quorate::net
