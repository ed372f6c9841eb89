#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/incident_record.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// Joins what a server recorded in its earlier runs with what it has seen in this one, both for its reports and for the
// next record. Every list is bounded, and loses its oldest items first.
class IncidentArchive {
 public:
  static constexpr std::size_t ends_max = 1024;  // The limit for closed sessions, and again for all others.

  // What the server's log held at the start of this run.
  struct LogEnd {
    Term term{};
    std::uint64_t time_ms = 0;
  };

  // Takes over the record of this server's previous run. Call it at most once, and before note_ends().
  void adopt(IncidentRecord earlier, const LogEnd& log);
  // Keeps the ended sessions of this run for the next record, each with its last connection.
  void note_ends(std::vector<EndReport> ends, const std::vector<ClientReport>& clients);

  // Adds the earlier runs to this run's answer to `inquiry`. A session that `is_alive` is never reported as ended.
  void complete(Report& report, const Inquiry& inquiry, const std::function<bool(SessionId)>& is_alive) const;
  // Adds the earlier runs and all ended sessions to this run's leader changes and outages.
  void complete(IncidentRecord& record) const;

 private:
  struct End {
    EndReport report;
    std::optional<ClientReport> client = {};
    bool is_earlier = false;
  };
  void keep(std::vector<EndReport> ends, const std::vector<ClientReport>& clients, bool is_earlier);
  [[nodiscard]] std::vector<LeaderChange> joined(const std::vector<LeaderChange>& present) const;
  [[nodiscard]] std::vector<Outage> joined(const std::vector<Outage>& present) const;
  [[nodiscard]] std::vector<const End*> earlier_ends(const Inquiry& inquiry) const;

  NodeId self_{};
  std::uint64_t down_since_ms_ = 0;  // See Outage::down_since_ms.
  std::vector<LeaderChange> changes_;
  std::vector<LeaderChange> interrupted_;
  std::vector<Outage> outages_;
  std::map<Zxid, End> closed_;
  std::map<Zxid, End> others_;
};

}  // namespace quorate::admin
