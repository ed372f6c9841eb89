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

namespace quorate::cli::migration {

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

 private:
  explicit ClusterAdmin(ClusterTarget target);
  Result<std::string> post(std::size_t position, const std::string& command, const std::string& body);

  ClusterTarget target_;
  std::vector<std::string> names_;
  std::vector<std::optional<backup::AdminPort>> ports_;  // Of those, once found.
  std::size_t first_ = 0;
};

}  // namespace quorate::cli::migration
