#pragma once

// The findings of `quorate doctor` and /api/v1/doctor (docs/doctor.md). They are a pure function of a survey.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "support/base/ids.hpp"
#include "support/base/json_writer.hpp"
#include "zookeeper/admin/cluster/reports.hpp"
#include "zookeeper/admin/doctor/finding_kinds.hpp"
#include "zookeeper/tree/common/high_counter.hpp"

namespace quorate::admin {

struct Diagnosis {
  enum class Severity : std::uint8_t { critical, warning, note };

  Severity severity = Severity::warning;
  FindingId id;
  std::vector<NodeId> servers{};
  std::string problem{};  // This and the next are whole sentences.
  std::string next_step{};
};
// No finding advises a change of data, because only the reports of all servers can show whether that is safe.
inline constexpr const char* follow_the_step = "Change no data, and follow the step that quorate doctor prints last.";

using Diagnoses = std::vector<Diagnosis>;

// The znodes that are large enough to be reported, as far as the caller may read them.
struct LargeZnodes {
  static constexpr std::uint64_t bytes_min = 512U << 10;  // Half of what a Java client accepts in one reply.

  struct Kind {
    std::size_t count = 0;
    std::string path{};  // This field and the next two describe the largest znode.
    std::uint64_t bytes = 0;
    std::uint64_t children = 0;
  };
  Kind values{};
  Kind directories{};  // Measured by the size of the reply that lists the children.
  bool is_complete = true;
};

// The highest sequence counters, and how many high ones there are.
struct HighCounters {
  std::vector<tree::HighCounter> highest{};
  std::size_t count = 0;
};

// Evidence that several identities share znodes that every client may change.
struct OpenTree {
  std::string path{};                     // One such znode, or empty if there is none.
  std::vector<std::string> identities{};  // Some that have written, or that ACLs name.
  bool shows_identities = false;
};

// Returns the inquiry to send to the members to get a survey for diagnose().
[[nodiscard]] Inquiry doctor_inquiry();

// Returns the findings, the most severe first.
[[nodiscard]] Diagnoses diagnose(const Survey& survey, const LargeZnodes& large, const HighCounters& counters = {},
                                 const OpenTree& open = {});
// The finding for a server whose file system cannot tell a copied directory from the original.
[[nodiscard]] Diagnosis missing_creation_times(NodeId server, bool has_peers);
// Returns the findings that the reports and the file system of `self` show, for when no running member can be asked.
[[nodiscard]] JsonWriter doctor_json(NodeId self, WallTime now, const formats::ServerReports& reports,
                                     bool lacks_creation_times = false);
[[nodiscard]] JsonWriter doctor_json(const Survey& survey, const Diagnoses& findings);

}  // namespace quorate::admin
