#pragma once

// The main loop's part of a live migration, on a server with migration.source. It runs a migrate::Coordinator while
// this server leads, holds the sealers' long polls until there is a new order, opens the ports, and logs progress. It
// makes no decisions about the migration itself.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "programs/server/migration/migration_ports.hpp"
#include "programs/server/process/worker.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "zookeeper/admin/status.hpp"
#include "zookeeper/migrate/live/coordinator.hpp"

namespace quorate::server {

class MigrationService {
 public:
  // Receives the order for the sealer, or null if this server does not lead or has too many requests.
  using SealerAnswer = std::function<void(const migrate::SealerOrder*)>;

  MigrationService(const Config& config, replica::Replica& replica, ClientService& clients, Inbox& inbox,
                   paxos::ClusterId cluster);

  // Call it in every loop iteration, after applying entries. Returns true if the next iteration must not wait for
  // events.
  bool turn(MonoTime now);
  // Whether it has deadlines that an idle loop would miss.
  [[nodiscard]] bool is_busy() const;

  void poll(migrate::SealerReport report, SealerAnswer answer, MonoTime now);
  // Null unless this server leads.
  [[nodiscard]] migrate::Coordinator* coordinator();
  [[nodiscard]] MigrationPorts& ports() { return ports_; }
  [[nodiscard]] std::string old_leader() const { return coordinator_ ? coordinator_->old_leader() : ""; }
  [[nodiscard]] admin::MigrationStatus metrics() const;

 private:
  struct Poll {
    migrate::SealerReport report;
    SealerAnswer answer;
    MonoTime deadline{};
  };
  // The state that was last logged, so that only changes are logged.
  struct Said {
    wire::MigrationPhase phase{};
    std::uint64_t ended_attempt = 0;
    bool is_blocked = false;
    std::int64_t verified_ms = 0;
    std::string link = {};
    std::string old_leader = {};
    MonoTime next_link_line{};
  };

  void answer_polls(MonoTime now);
  void log_state();
  void log_link(MonoTime now);

  const Config& config_;
  replica::Replica& replica_;
  Inbox& inbox_;
  const std::string cluster_id_;
  MigrationPorts ports_;
  std::unique_ptr<migrate::Coordinator> coordinator_;
  Term term_{};  // The term in which the coordinator was created.
  std::vector<Poll> polls_;
  Said said_;
};

}  // namespace quorate::server
