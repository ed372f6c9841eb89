#pragma once

// Forwarder implements `quorate migrate seal --forward` after the take-over (M-405). It listens on ZooKeeper's client
// ports and relays each connection to a Quorate server, with one thread per connection. It does not parse the traffic,
// so TLS and SASL pass through. Each relayed connection starts with a ticket, which tells the server the client's real
// address.

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "programs/cli/migrate/cluster_admin.hpp"
#include "programs/server/config/migration_config.hpp"
#include "support/net/listener.hpp"

namespace quorate::cli::migration {

struct ForwardedPort {
  net::HostPort address;  // An empty host means all addresses.
  bool is_secure = false;
};
// Returns the client ports of the ZooKeeper server with id `server`. Errors: invalid if it has none.
Result<std::vector<ForwardedPort>> client_ports_of(const server::ZooKeeperFile& file, std::uint64_t server);
// Checks in advance that these ports can be forwarded, as far as that is possible while ZooKeeper still listens on
// them.
Result<void> check_forwarding(const std::vector<ForwardedPort>& ports, ClusterAdmin& admin);

class Forwarder {
 public:
  static constexpr std::size_t connections_max = 10'000;

  Forwarder(const std::vector<ForwardedPort>& ports, const ClusterAdmin& admin);

  // Accepts clients until the process ends. A port that is still taken is tried again.
  [[noreturn]] void run();
  // May be called from any thread.
  [[nodiscard]] migrate::Forwarding report();

 private:
  struct Door {
    ForwardedPort port;
    std::vector<net::Listener> listeners = {};
  };
  // An admin client that requests one ticket at a time, so that a burst of clients does not overload the admin ports.
  struct TicketDesk {
    std::mutex mutex;
    std::optional<ClusterAdmin> admin;
  };

  void open_doors();
  void admit(net::Listener::Accepted accepted, bool is_secure);
  void leave(const std::string& host);
  // Returns the servers in round-robin order, except that those that failed recently come last.
  [[nodiscard]] std::vector<std::size_t> server_order(std::size_t serial);
  Result<net::Stream> connect_for(const net::Address& client, bool is_secure, std::size_t serial);

  std::vector<Door> doors_;
  std::array<TicketDesk, 4> desks_;
  std::size_t serial_ = 0;

  std::mutex mutex_;                     // Protects the members below.
  std::vector<MonoTime> avoided_until_;  // For each server, the time until which it is tried last because of a failure.
  std::map<std::string, std::uint64_t> hosts_;
  std::size_t connections_ = 0;
  std::string door_trouble_;
  std::string client_trouble_;  // Why the latest client could not be forwarded, or empty.
};

}  // namespace quorate::cli::migration
