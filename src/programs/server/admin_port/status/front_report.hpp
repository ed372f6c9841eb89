#pragma once

#include <cstdint>
#include <vector>

#include "programs/server/clients/client_port.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/four_letter_words.hpp"
#include "zookeeper/admin/status.hpp"
#include "zookeeper/replica/front/front.hpp"

namespace quorate::server {

// The client loops' part of a status snapshot. The loops are added one at a time, each on its own thread or while it is
// paused. The limits on the size of the lists apply to all loops together.
class FrontReport {
 public:
  FrontReport(const admin::Parts& parts, MonoTime now, WallTime wall) : parts_(parts), now_(now), wall_(wall) {}

  // The tree's watches must not change meanwhile.
  void add(replica::Front& front, const ClientPort& port);
  // Fills the fields of `into` that come from the client loops, except Snapshot::metrics.
  void move_into(admin::Snapshot& into);

  [[nodiscard]] const admin::Parts& parts() const { return parts_; }
  [[nodiscard]] const replica::FrontStats& stats() const { return stats_; }

 private:
  void add_connection(const replica::ConnectionInfo& info, std::int32_t handshake_timeout_ms, bool is_secure);
  void add_watches(replica::Front& front);
  [[nodiscard]] WallTime wall_of(MonoTime time) const;

  admin::Parts parts_;
  MonoTime now_;
  WallTime wall_;
  bool is_first_ = true;
  replica::FrontStats stats_;
  std::uint64_t watch_count_ = 0;
  std::uint64_t watch_bytes_ = 0;
  double drop_probability_ = 0;
  admin::WatchSummary watch_summary_;
  std::vector<admin::ConnectionStatus> connections_;
  admin::GatherBudget connection_budget_;
  std::vector<admin::WatchStatus> watches_;
  admin::GatherBudget watch_budget_;
};

}  // namespace quorate::server
