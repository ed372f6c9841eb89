#pragma once

// Answers four-letter words: gathers what a word shows from front, replica, log and system, lets admin write it down,
// and does what the word asks for besides.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "admin/four_letter_words.hpp"
#include "admin/status.hpp"
#include "base/ids.hpp"
#include "replica/front/front.hpp"
#include "replica/replica.hpp"
#include "server/clients/client_door.hpp"
#include "server/clients/client_port.hpp"
#include "server/config/config.hpp"
#include "server/disk/catch_up_desk.hpp"
#include "server/disk/log_writer.hpp"
#include "server/disk/snapshotter.hpp"
#include "server/peers/peer_desk.hpp"
#include "server/startup/start.hpp"

namespace quorate::server {

class AdminDesk {
 public:
  // Of one loop.
  struct Clients {
    replica::Front& front;
    const ClientPort& port;
  };
  struct Sources {
    std::vector<Clients> clients;  // By the front's number.
    const replica::Replica& replica;
    const ClientDoor& door;
    const LogWriter& log;
    const Snapshotter& snapshotter;
    const StartFigures& start;
    const std::unique_ptr<PeerDesk>& peers;  // Both null for a server that runs alone.
    const std::unique_ptr<CatchUpDesk>& catch_up;
  };
  AdminDesk(const Config& config, Sources sources, std::size_t descriptors_max, MonoTime started);

  void add(const Clients& clients) { sources_.clients.push_back(clients); }
  // Other loops than the caller's stand still meanwhile.
  void answer(std::uint32_t front, const replica::Front::AdminRequest& request, MonoTime now, WallTime wall);

 private:
  admin::Snapshot gather(const admin::Parts& parts) const;
  [[nodiscard]] replica::FrontStats stats_of_fronts() const;
  void gather_server(admin::ServerStatus& into) const;
  void gather_memory(admin::ServerStatus& into) const;
  std::unique_ptr<admin::Metrics> gather_metrics() const;
  void gather_connections(admin::Snapshot& into) const;
  void gather_sessions(admin::Snapshot& into) const;
  void gather_ephemerals(admin::Snapshot& into) const;
  void gather_watches(admin::Snapshot& into) const;
  static void gather_watches(replica::Front& front, admin::GatherBudget& budget, admin::Snapshot& into);
  void gather_configuration(admin::ConfigurationStatus& into) const;
  void gather_directories(admin::DirectoryStatus& into) const;
  [[nodiscard]] WallTime wall_of(MonoTime time) const;

  const Config& config_;
  Sources sources_;
  admin::Whitelist whitelist_;
  std::size_t descriptors_max_;
  MonoTime started_;
  std::int64_t trace_mask_ = 306;
  MonoTime now_{};
  WallTime wall_{};
};

}  // namespace quorate::server
