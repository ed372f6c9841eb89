#pragma once

// A service registry. Curator's service discovery and Prometheus's serverset discovery can read its records, and it
// reads Curator's records and serverset members. What group.hpp says about sessions and threads holds here too.

#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/client.hpp>
#include <quorate/freshness.hpp>
#include <quorate/group.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::zk {

struct ServiceInstance {
  std::string host{};  // A name, or an address without brackets.
  std::uint16_t port = 0;
  std::string id{};       // The znode's name. When registering, empty means a random UUID.
  std::string payload{};  // Free UTF-8 text. Another client's payload is empty here unless it is a JSON string.

  // "host:port", with brackets around an IPv6 address.
  [[nodiscard]] std::string address() const;

  friend bool operator==(const ServiceInstance&, const ServiceInstance&) = default;
};

// Registers an instance below `service` until the returned member leaves or is destroyed. GroupMember::wait() waits
// for the registration. Errors: bad_arguments (no host, port 0, or text that is not UTF-8).
[[nodiscard]] Result<GroupMember> register_service(const Client& client, const std::string& service,
                                                   ServiceInstance instance, MembershipListener listener = {});

struct ServiceInstances {
  std::vector<ServiceInstance> instances{};  // Sorted by id.
  StaleSince stale_since{};
};

// Follows the instances of a service and chooses among them locally. It skips records that are disabled, not alive or
// not understood. Without a connection it keeps using the last list.
//
// Each call waits only for the first load. Errors: those of GroupView::get(); when choosing, no_node (no instance).
class Resolver {
 public:
  Resolver(const Client& client, std::string service,
           std::function<void(const Result<ServiceInstances>&)> on_change = {});
  Resolver(Resolver&&) noexcept;
  Resolver& operator=(Resolver&&) noexcept;
  ~Resolver();

  Result<ServiceInstances> instances(Duration timeout = {}) const;
  Result<ServiceInstance> round_robin(Duration timeout = {}) const;
  Result<ServiceInstance> random(Duration timeout = {}) const;
  // Consistent hashing: every client maps a key to the same address. When an instance leaves, only its keys move.
  Result<ServiceInstance> for_key(std::string_view key, Duration timeout = {}) const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
