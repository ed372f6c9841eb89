#pragma once

#include <cstdint>
#include <optional>
#include <tuple>

#include "programs/server/admin_port/cluster/incident_file.hpp"
#include "programs/server/admin_port/cluster/member_reporter.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/incident_archive.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/outage_history.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

// Decides when the record of incidents is loaded and saved. Nothing is saved before the old record is loaded, and a
// running server has one job at a time, so a stalled disk builds up no queue. Main loop only.
class IncidentKeeper {
 public:
  struct Sources {
    const replica::Replica& replica;
    const admin::LeaderHistory& leaders;
    const admin::OutageHistory& outages;
    MemberReporter& reporter;
  };

  IncidentKeeper(const storage::DataDirectory& directory, const Sources& sources, admin::IncidentArchive& archive);

  // Call this in every loop iteration.
  void turn(MonoTime now);
  // Starts the last write of a server that is stopping. The destructor waits for it.
  void finish(MonoTime now);

 private:
  // It differs whenever the leader changes or the outages do.
  using Revision = std::tuple<Term, Term, std::optional<admin::LeaderCause>, std::uint64_t>;
  [[nodiscard]] Revision revision() const;
  void load(MonoTime now);
  void gather_ends();
  void save_within(std::int64_t interval_ms);
  void save(MonoTime now, std::uint64_t wall_ms);

  Sources sources_;
  admin::IncidentArchive& archive_;
  admin::IncidentArchive::LogEnd log_at_start_;
  IncidentFile file_;
  bool is_loaded_ = false;
  bool stops_as_leader_ = false;
  bool is_gathering_ = false;
  Zxid gathered_{};  // The archive has the session ends up to this zxid.
  Revision saved_revision_;
  MonoTime saved_{};
  std::uint64_t saved_wall_ms_ = 0;
  std::optional<MonoTime> save_due_;
  MonoTime retry_{};  // After a failure, nothing is loaded or saved before this time.
  MonoTime next_look_{};
  MonoTime next_stamp_{};
};

}  // namespace quorate::server
