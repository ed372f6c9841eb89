#pragma once

#include <string_view>

#include "programs/server/clients/client_service.hpp"
#include "programs/server/config/config.hpp"
#include "replicated_log/host/disk/log_writer.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/status.hpp"
#include "zookeeper/replica/front/common/degradation.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

// A server's degradation level (HA-04) is the higher of the level that an operator has set and an automatic level. The
// client loops enforce the operator's level. The automatic level only reports restrictions that are enforced elsewhere,
// because of connection limits, a full disk or lost leader contact. It ends as soon as its cause does. Main loop only.
class DegradationControl {
 public:
  DegradationControl(const Config& config, const replica::Replica& replica, const host::LogWriter& log,
                     ClientService& clients)
      : config_(config), replica_(replica), log_(log), clients_(clients) {}

  // Sets the operator's level. Each client loop applies it before any task that is posted later.
  void force(replica::Degradation level);
  // The disk is full here while other servers still write, so clients are being disconnected.
  void set_moving_clients(bool is_moving) { is_moving_clients_ = is_moving; }
  // Logs changes of the level. Call it once a second.
  void tick(MonoTime now);

  [[nodiscard]] admin::DegradationStatus status(MonoTime now) const;
  [[nodiscard]] bool is_forced() const { return forced_ != replica::Degradation::normal; }

 private:
  struct Cause {
    replica::Degradation level = replica::Degradation::normal;
    std::string_view reason;
  };
  [[nodiscard]] Cause automatic(MonoTime now) const;

  const Config& config_;
  const replica::Replica& replica_;
  const host::LogWriter& log_;
  ClientService& clients_;
  replica::Degradation forced_ = replica::Degradation::normal;
  bool is_moving_clients_ = false;
  const char* connection_limit_ = nullptr;  // The limit that was reached at the last tick.
  int logged_level_ = 0;
};

}  // namespace quorate::server
