#pragma once

#include <vector>

#include "programs/server/admin_port/status/degradation_control.hpp"
#include "programs/server/config/config.hpp"
#include "replicated_log/host/disk/log_writer.hpp"
#include "replicated_log/host/peers/peer_service.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/outage_history.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

// Looks at this server and its links many times a second, and keeps the OutageHistory. Main loop only.
class OutageWatch {
 public:
  OutageWatch(const Config& config, const replica::Replica& replica, const host::LogWriter& log,
              const DegradationControl& degradation);

  // Call this in every loop iteration. `peers` is null on a standalone server.
  void turn(const host::PeerService* peers, MonoTime now);
  void note_process_ended(NodeId server, MonoTime now) { history_.note_process_ended(server, now); }

  [[nodiscard]] const admin::OutageHistory& history() const { return history_; }

 private:
  void look_at_self(MonoTime now);
  void look_at_others(const host::PeerService& peers, MonoTime now);

  const Config& config_;
  const replica::Replica& replica_;
  const host::LogWriter& log_;
  const DegradationControl& degradation_;
  admin::OutageHistory history_;
  MonoTime next_look_{};
  std::vector<NodeId> others_;  // The other members at the last check.
};

}  // namespace quorate::server
