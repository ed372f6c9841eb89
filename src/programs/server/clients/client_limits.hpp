#pragma once

// Limits the number of clients across all client loops (protocol 14.1). It is thread-safe, because connections are
// accepted and closed on different threads.

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <unordered_map>

#include "programs/server/clients/forward_tickets.hpp"
#include "programs/server/clients/locked_cap_budgets.hpp"
#include "programs/server/clients/password_limiter.hpp"

namespace quorate::server {

struct ClientLimitsConfig {
  std::size_t per_address_max = 60;  // maxClientCnxns; 0: no limit.
  std::size_t total_max = 0;         // maxCnxns; 0: no limit.
  std::size_t descriptors_max = 1024;
  std::size_t descriptors_for_others = 0;  // The part of descriptors_max that is reserved for peers, threads and HTTP.
};

class ClientLimits {
 public:
  static constexpr std::int64_t failed_logins_budget = 50;  // Per address.
  static constexpr std::int64_t login_wait_ms_max = 30'000;

  explicit ClientLimits(const ClientLimitsConfig& config) : config_(config) {}

  // Counts a new connection from `host` until left() is called, and returns nullptr. If a limit forbids the connection,
  // it returns a description of that limit instead. An empty host has no limit of its own.
  [[nodiscard]] const char* enter(const std::string& host);
  // Returns ZooKeeper's words for the `limit` that enter() has named, or an empty string (docs/logs.md).
  [[nodiscard]] std::string zookeeper_phrase(const std::string& host, std::string_view limit) const;
  // Describes the limit that currently refuses clients from all addresses, or returns nullptr if there is none.
  [[nodiscard]] const char* exhausted();
  void left(const std::string& host);
  // These two count the sockets that stay open briefly after left(), while their last bytes are delivered.
  void lingers();
  void lingers_no_more();

  // The number of file descriptors that clients may not use.
  [[nodiscard]] std::size_t kept_descriptors() const;
  // Whether the descriptor limit leaves so few for clients that the operator should be warned.
  [[nodiscard]] bool is_tight() const;
  [[nodiscard]] std::size_t descriptors_max() const { return config_.descriptors_max; }

  [[nodiscard]] PasswordLimiter& passwords() { return passwords_; }
  [[nodiscard]] replica::CapBudgets& cap_budgets() { return cap_budgets_; }
  [[nodiscard]] ForwardTickets& forward_tickets() { return forward_tickets_; }

 private:
  [[nodiscard]] const char* exhausted_under_lock() const;

  const ClientLimitsConfig config_;
  std::mutex mutex_;
  std::unordered_map<std::string, std::size_t> per_host_;
  std::size_t open_ = 0;
  std::size_t lingering_ = 0;
  PasswordLimiter passwords_{failed_logins_budget};
  LockedCapBudgets cap_budgets_;
  ForwardTickets forward_tickets_;
};

}  // namespace quorate::server
