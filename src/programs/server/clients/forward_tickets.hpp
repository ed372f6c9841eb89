#pragma once

// Lets a sealer (the migration agent on a ZooKeeper host) pass on the address of a client that it forwards (M-405). The
// sealer, as the super user, requests a ticket for that address on the admin port, and sends it first on its connection
// to the client port. A ticket is random, and valid for one connection within a few seconds. Any thread may use this
// class.

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "support/base/ids.hpp"
#include "support/net/address.hpp"

namespace quorate::server {

class ForwardTickets {
 public:
  static constexpr std::size_t tickets_max = 4096;

  // Listeners that are added after this call accept a connection only once its first bytes have arrived.
  void enable() { is_enabled_ = true; }
  [[nodiscard]] bool is_enabled() const { return is_enabled_; }

  // Returns nullopt if too many tickets are outstanding.
  [[nodiscard]] std::optional<std::string> issue(const net::Address& client, MonoTime now);
  // If the connection begins with a valid ticket, this consumes it and returns the client's address. Otherwise it
  // consumes nothing. An invalid ticket parses neither as a frame nor as TLS, so such a connection is never served.
  [[nodiscard]] std::optional<net::Address> redeem(int socket, MonoTime now);

 private:
  struct Issued {
    net::Address client;
    MonoTime expiry{};
  };

  std::atomic<bool> is_enabled_{false};
  std::mutex mutex_;
  std::map<std::string, Issued> issued_;
};

}  // namespace quorate::server
