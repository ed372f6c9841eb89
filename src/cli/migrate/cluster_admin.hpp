#pragma once

// ClusterAdmin talks to the admin ports of a Quorate cluster that is migrating from ZooKeeper. Only the leader executes
// commands, so the ports are tried in turn, starting with the last known leader.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/admin_port.hpp"
#include "migrate/live/coordinator.hpp"
#include "net/address.hpp"

namespace quorate::cli::migration {

// One of ZooKeeper's servers, as Quorate's leader knows it.
struct SourceServer {
  std::string name;  // Its id and host, for messages.
  bool has_sealer = false;
  std::string trouble;
  // Its state after an aborted switch: "seal", "starting", "down", or empty if it is back to normal.
  std::string aftermath;
  bool is_left_out = false;
  std::optional<migrate::Forwarding> forwarding;
};

// The addresses at which a Quorate server accepts forwarded clients. Port 0 means that it has no such port.
struct ForwardTarget {
  net::HostPort plain;
  net::HostPort secure;
  bool has_plain_wildcard = false;  // The server listens on all addresses, so `plain` has the host of its admin port.
  bool has_secure_wildcard = false;
  std::string ticket;
};

// The answer of the admin command `migration` (docs/http-api.md).
struct Status {
  std::string json;
  std::string error;  // Why the server refused the command. Empty on success.
  std::string phase;
  std::string zxid;
  std::uint64_t znodes = 0;
  std::uint64_t sessions = 0;
  std::string leader;  // The id of Quorate's leader, or empty if there is none.
  std::uint64_t attempt = 0;
  std::string abort_reason;
  std::string compared_zxid;
  std::string difference;
  std::string port_trouble;
  std::vector<std::string> differences;

  // The remaining fields are set only in the leader's answer.
  bool is_from_leader = false;
  std::uint64_t term = 0;
  bool is_linked = false;
  bool is_switching = false;
  std::string old_leader;
  migrate::Coordinator::Comparisons comparisons;
  std::vector<migrate::Check> checks;
  std::vector<SourceServer> servers;  // Empty if the leader runs release 0.2.0.
  std::string client_warning;
};

class ClusterAdmin {
 public:
  // Errors: invalid.
  static Result<ClusterAdmin> open(const ConnectionOptions& connection);

  // The leader's status, or else any other server's. `query` has the options of a switch.
  Result<Status> status(const std::string& query = {});
  // Sends the command once, to the leader that status() last found. A refusal is returned in Status::error.
  Result<Status> run(const std::string& command);
  // Sends a sealer's report to the leader, and returns the leader's order. Fails if no named server is the leader.
  Result<migrate::SealerOrder> report(const migrate::SealerReport& report);
  // Asks the server at index `position` where it accepts forwarded clients. If `client` is not empty, the result has a
  // ticket for that client address. `wait_ms` overrides --connect-timeout.
  Result<ForwardTarget> forward_target(std::size_t position, const std::string& client,
                                       std::optional<std::int64_t> wait_ms = std::nullopt);
  [[nodiscard]] std::size_t size() const { return names_.size(); }

 private:
  explicit ClusterAdmin(ClusterTarget target);
  Result<std::string> post(std::size_t position, const std::string& command, const std::string& body,
                           std::optional<std::int64_t> wait_ms = std::nullopt);

  ClusterTarget target_;
  std::vector<std::string> names_;
  std::vector<std::optional<backup::AdminPort>> ports_;  // Parallel to names_. Looked up on first use.
  std::size_t first_ = 0;
};

}  // namespace quorate::cli::migration
