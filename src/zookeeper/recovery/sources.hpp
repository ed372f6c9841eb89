#pragma once

// Compares the data that the reports show: which servers share one history, and which source has the most of it.

#include <optional>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/host/common/history_comparison.hpp"

namespace quorate::recovery {

using formats::DataEnd;
using formats::ServerReport;
using formats::ServerReports;
using host::covers;

// Data from which a cluster can go on.
struct Source {
  enum class Kind : std::uint8_t { directory, aside, backup };

  Kind kind{};
  NodeId server{};           // The server that holds the data or the journal. It is not set for a backup alone.
  bool has_journal = false;  // That server's journal adds later writes.
  DataEnd end{};
};

// Servers whose data has one history. Two sides may each have writes that the other lacks.
struct Side {
  std::vector<NodeId> servers;
  NodeId best{};  // The one with the most up-to-date log.
  DataEnd end{};
  std::optional<DataEnd> origin{};  // The data from which this side's cluster was started, if that is known.
  bool is_serving = false;
  bool is_set_back = false;  // See is_set_back_on_purpose().
  // It does not serve, but has a longer log than the side that does, or was started to replace it. The doctor then
  // recommends neither.
  bool rivals_serving = false;
};

// Returns the sides, with those that serve first, and then by how much they are worth keeping. Data from which
// another side was started, and which has nothing more, is no side.
[[nodiscard]] std::vector<Side> find_sides(const ServerReports& reports);

// Returns the source with the most writes among the directories of `side`, their journals, the data that is set aside,
// and the backup. Data that has forked from the side does not count. If there is no side, data of any cluster counts.
[[nodiscard]] std::optional<Source> find_best_source(const ServerReports& reports, const Side* side,
                                                     const std::optional<DataEnd>& backup);

// Whether the server's data was deliberately rolled back: it was restored to a point in time, or the restore has
// replaced newer data of the same cluster.
[[nodiscard]] bool is_set_back_on_purpose(const ServerReport& report);

// Whether a later log shows that the server has run on another data directory than the one in its report.
[[nodiscard]] bool is_outdated_directory(const ServerReport& report, const ServerReports& reports);

[[nodiscard]] const ServerReport& report_at(const ServerReports& reports, NodeId server);

// Whether restoring `source` on `target` needs the operator's consent, which the doctor's command then gives.
[[nodiscard]] bool replaces_other_cluster(const Source& source, const ServerReport& target);

}  // namespace quorate::recovery
