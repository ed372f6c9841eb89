#pragma once

// The main loop of a server. It waits for events, decides the order of the steps within a turn, and decides when and
// how the server stops. It is the only thread that touches the replica, the log and the peers.
//
// The order of a turn carries the replica's guarantees: session activity reaches the replica before it looks for
// expired sessions, its output reaches the log before anything is sent, and it learns that an entry is
// durable only after the flush.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/peers/peer_service.hpp"
#include "host/startup/divergence_mark.hpp"
#include "net/listener.hpp"
#include "net/poller.hpp"
#include "replica/members/full_disk_eviction.hpp"
#include "replica/replica.hpp"
#include "server/admin/cluster/cluster_desk.hpp"
#include "server/admin/http/loop_link.hpp"
#include "server/admin/status/admin_desk.hpp"
#include "server/clients/client_service.hpp"
#include "server/config/config.hpp"
#include "server/disk/server_storage.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"
#include "server/service_log.hpp"
#include "server/startup/start.hpp"

namespace quorate::server {

class Loop {
 public:
  // `peers` are the listeners for the other servers, and empty on a standalone server. `signals` may be null.
  Loop(const Config& config, OpenedData data, std::vector<net::Listener> clients, SecurePort secure,
       std::vector<net::Listener> peers, Signals* signals, std::size_t descriptors_max);
  // The disk's threads end first, because their last reports may refer to any member.
  ~Loop();

  // Serves until a stop is requested, the disk fails or the server has to start again. `link` is attached meanwhile.
  ExitCode run(LoopLink& link);
  // Any thread may call it.
  void ask_to_stop();
  [[nodiscard]] const std::vector<net::Listener>& listeners() const { return clients_.door().listeners(); }
  [[nodiscard]] Index applied() const { return replica_.applied(); }
  // What has to follow after run() has returned; see Server.
  [[nodiscard]] Sequel sequel() const;

 private:
  // Startup.
  [[nodiscard]] bool begin_service();
  [[nodiscard]] bool replay_log();
  void announce_service();
  [[nodiscard]] LoopView view();

  // A turn.
  void turn();
  void wait();
  [[nodiscard]] bool was_woken_by_work() const;
  [[nodiscard]] MonoTime deadline() const;
  void dispatch();
  void take_front_output(std::uint32_t front, replica::FrontOutput& output);
  void transfer_leadership(std::optional<NodeId> leader);
  void pump();
  void ask_barrier(std::uint32_t front, const replica::ReadBarrier& barrier);
  void end_barrier(std::uint64_t id, bool has_passed);
  void apply();
  bool apply_under_lock();
  bool apply_entries();
  void end_turn();
  void tick();

  // Shutdown.
  [[nodiscard]] bool is_over();
  void finish();
  void record_divergence();
  [[nodiscard]] const std::optional<Error>& disk_failure();
  [[nodiscard]] ExitCode exit_code();

  const Config config_;
  net::Poller poller_;
  Inbox inbox_;
  Signals* signals_;
  std::atomic<bool> stop_asked_{false};
  MonoTime now_{};  // When the current turn began.

  replica::Replica replica_;
  host::LastWords last_words_{replica_.core()};
  ClientService clients_;
  ServerStorage storage_;
  std::unique_ptr<host::PeerService> peers_;  // Null on a standalone server.
  replica::FullDiskEviction eviction_;
  DegradationControl degradation_;
  ServiceLog service_log_;
  std::unique_ptr<MigrationService> migration_;  // Null without migration.source.
  AdminDesk admin_;
  ClusterDesk cluster_;

  const bool was_forming_ = replica_.node().is_forming();
  bool has_trimmed_ = false;  // The memory that the start needed has been returned to the system.
  MonoTime next_tick_{};
  MonoTime idle_from_{};    // The server counts as idle from then on, unless more than heartbeats arrive.
  bool work_left_ = false;  // The next turn must not wait.
  std::optional<node::Divergence> divergence_;
  host::Remedy remedy_ = host::Remedy::stop;
  node::Output output_;
  std::vector<net::Ready> ready_;
  std::vector<Task> tasks_;
};

}  // namespace quorate::server
