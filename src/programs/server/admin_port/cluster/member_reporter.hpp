#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "programs/server/admin_port/cluster/machine_probe.hpp"
#include "programs/server/admin_port/status/degradation_control.hpp"
#include "programs/server/admin_port/status/status_collector.hpp"
#include "programs/server/config/config.hpp"
#include "replicated_log/host/disk/log_writer.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/disk_comparison.hpp"
#include "zookeeper/admin/cluster/incident_archive.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/load_history.hpp"
#include "zookeeper/admin/cluster/outage_history.hpp"
#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::server {

class HistoryService;

// Answers inquiries about this server, and keeps its load history. Each client loop adds its part of a report between
// two iterations, so no loop has to be paused. Main loop only.
class MemberReporter {
 public:
  struct Sources {
    replica::Replica& replica;
    const host::LogWriter& log;
    const host::RepairStats& repairs;
    const HistoryService& history;
    const DegradationControl& degradation;
    StatusCollector& admin;
    Inbox& inbox;
    std::function<std::string()> zookeeper_leader;  // See admin::Checkup.
    std::function<admin::FileDifference()> file_difference;
  };
  using Receiver = std::move_only_function<void(admin::Report)>;

  MemberReporter(const Config& config, const Sources& sources, const admin::LeaderHistory& leaders,
                 const admin::OutageHistory& outages, const admin::IncidentArchive& archive,
                 const admin::DiskComparison& disks);

  // Calls `receiver` in a later loop iteration.
  void report(const admin::Inquiry& inquiry, Receiver receiver);
  // Does the same for all sessions that have ended after `zxid` in this run. The report may exceed a status frame.
  void report_ends_after(Zxid zxid, Receiver receiver);
  // Call this in every loop iteration. It adds a point to the load history once a second.
  void keep_time(MonoTime now);

 private:
  struct Point;
  void report_effect(const std::string& request, Receiver receiver);
  void visit_fronts(const admin::Inquiry& inquiry, Receiver receiver);
  [[nodiscard]] admin::MemberReport describe_member(std::uint64_t load_seconds) const;

  const Config& config_;
  Sources sources_;
  const admin::LeaderHistory& leaders_;
  const admin::OutageHistory& outages_;
  const admin::IncidentArchive& archive_;
  const admin::DiskComparison& disks_;
  MonoTime started_;
  admin::LoadHistory load_;
  MachineProbe machine_{config_, sources_.inbox};
  MonoTime next_point_{};
  std::shared_ptr<Point> point_;  // The load sample that the client loops are filling in, or null.
};

}  // namespace quorate::server
