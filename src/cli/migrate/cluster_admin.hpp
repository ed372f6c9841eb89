#pragma once

// ClusterAdmin talks to the admin ports of a cluster that follows ZooKeeper. Only its leader carries out a command, so
// the ports are tried in turn, starting with the one that led last.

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
  std::string aftermath;  // Empty, "seal", "starting" or "down".
  bool is_left_out = false;
  std::optional<migrate::Forwarding> forwarding;
};

// Where one of Quorate's servers takes forwarded clients. Port 0: it has no such port.
struct ForwardTarget {
  net::HostPort plain;
  net::HostPort secure;
  bool has_plain_wildcard = false;  // It listens on all addresses, so the host is that of its admin port.
  bool has_secure_wildcard = false;
  std::string ticket;
};

// The answer of the admin command `migration` (docs/http-api.md).
struct Status {
  std::string json;
  std::string error;  // Of the command that was asked for.
  std::string phase;
  std::string zxid;
  std::uint64_t znodes = 0;
  std::uint64_t sessions = 0;
  std::string leader;  // Its id; empty if there is none.
  std::uint64_t attempt = 0;
  std::string abort_reason;
  std::string compared_zxid;
  std::string difference;
  std::string port_trouble;
  std::vector<std::string> differences;

  // The rest is known only to the leader.
  bool is_from_leader = false;
  std::uint64_t term = 0;
  bool is_linked = false;
  bool is_switching = false;
  std::string old_leader;
  migrate::Coordinator::Comparisons comparisons;
  std::vector<migrate::Check> checks;
  std::vector<SourceServer> servers;  // A leader of release 0.2.0 names none.
  std::string client_warning;
};

class ClusterAdmin {
 public:
  // Errors: invalid.
  static Result<ClusterAdmin> open(const ConnectionOptions& connection);

  // The leader's status, or else any other server's. `query` has the options of a switch.
  Result<Status> status(const std::string& query = {});
  // Sends the command once, to the server that has answered the last status(). The result has the server's refusal.
  Result<Status> run(const std::string& command);
  // Errors: no named server leads.
  Result<migrate::SealerOrder> report(const migrate::SealerReport& report);
  // Asks the server at `position`, which is below size(). With a `client`, the result has a ticket for that address.
  // `wait_ms` takes the place of --connect-timeout.
  Result<ForwardTarget> forward_target(std::size_t position, const std::string& client,
                                       std::optional<std::int64_t> wait_ms = std::nullopt);
  [[nodiscard]] std::size_t size() const { return names_.size(); }

 private:
  explicit ClusterAdmin(ClusterTarget target);
  Result<std::string> post(std::size_t position, const std::string& command, const std::string& body,
                           std::optional<std::int64_t> wait_ms = std::nullopt);

  ClusterTarget target_;
  std::vector<std::string> names_;
  std::vector<std::optional<backup::AdminPort>> ports_;  // Of those, once found.
  std::size_t first_ = 0;
};

}  // namespace quorate::cli::migration
