#pragma once

// What the routes about the whole cluster need of their server, beyond host.hpp.

#include <cstdint>
#include <functional>
#include <optional>

#include "replicated_log/formats/peer/server_report.hpp"
#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/history/times.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::migrate {
class Coordinator;
}  // namespace quorate::migrate

namespace quorate::http_api {

// Asks the members of the cluster about themselves. Main loop only.
class Surveyor {
 public:
  static constexpr std::int64_t answer_ms_max = 750;  // A member that takes longer is reported as not answering.

  using Receiver = std::move_only_function<void(const admin::Survey&)>;

  virtual ~Surveyor() = default;

  // Asks every member, and calls `receiver` in a later loop iteration. If has_room() is false, `receiver` is dropped.
  virtual void survey(const admin::Inquiry& inquiry, Receiver receiver) = 0;
  // Calls `is_over` in every loop iteration until it returns true. Check has_room() first.
  virtual void await(std::move_only_function<bool()> is_over) = 0;
  [[nodiscard]] virtual bool has_room() const = 0;
  // Asks the listed servers to renew what ClusterHost::reports() returns.
  virtual void ask_for_reports() = 0;
};

// What such a route may use on the main loop. The two references stay valid as long as that loop runs.
struct ClusterLoop {
  replica::Replica& replica;
  Surveyor& cluster;
  NodeId self;
  MonoTime now;
  std::int64_t election_ms;
  bool has_migration;
  const migrate::Coordinator* coordinator;  // Null unless this server leads a migration.
  // Searches the journal for a jump in time. See history::find_step().
  std::function<void(const history::TimeStep&, std::move_only_function<void(std::optional<std::int64_t>)>)> find_step;
};

// Any thread may call these methods, also while the server has no main loop.
class ClusterHost {
 public:
  virtual ~ClusterHost() = default;

  [[nodiscard]] virtual NodeId self() const = 0;
  [[nodiscard]] virtual WallTime wall_time() const = 0;
  [[nodiscard]] virtual bool has_loop() const = 0;
  // The latest reports of the listed servers.
  [[nodiscard]] virtual formats::ServerReports reports() const = 0;
  // See Host::post_to_loop().
  virtual bool post_to_cluster(std::move_only_function<void(ClusterLoop&)> task) = 0;
};

}  // namespace quorate::http_api
