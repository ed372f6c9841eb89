#pragma once

// Puts findings and plans into words for the operator. Nothing here reads a file or makes a decision.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "replicated_log/storage/opening/decide.hpp"
#include "replicated_log/storage/opening/inspect.hpp"

namespace quorate::storage {

// A line for the server's log.
struct Notice {
  enum class Level : std::uint8_t { info, warning, error };
  Level level{};
  std::string text;
};

// The lines that a start logs when it has read the log: the damage, and whether the directory is a copy.
[[nodiscard]] std::vector<Notice> explain_findings(const DataDirectory& directory, const Inspection& inspection);
// The lines that say what carrying out the plan does. Call it before open_log(), which changes the inspection.
[[nodiscard]] std::vector<Notice> explain_action(const DataDirectory& directory, const Inspection& inspection,
                                                 const Plan& plan);
// Says why the plan is to refuse or to resync. `is_dry_run` means that the lines of explain_findings() are not shown.
[[nodiscard]] std::string explain_reason(const DataDirectory& directory, const Inspection& inspection, const Plan& plan,
                                         std::string_view verify_command, bool is_dry_run);

// These two explain why a resync was called off: the other servers have no leader, or the data is readable again.
[[nodiscard]] std::string explain_no_leader(std::string_view verify_command);
[[nodiscard]] std::string explain_passed_fault(const DataDirectory& directory);
// Says why an empty directory does not become an empty cluster.
[[nodiscard]] std::string explain_unproven(const Paths& paths);
// The sentence with which every tool shows a pending `quorate repair --accept-loss`.
[[nodiscard]] std::string explain_acceptance(const DataDirectory& directory);
// The warning for DataDirectory::expects_late_mount().
[[nodiscard]] std::string explain_late_mount(const DataDirectory& directory);

// The report of the offline commands: the files, the damage and the verdict. `is_verbose` adds counts that are zero.
[[nodiscard]] std::string describe(const DataDirectory& directory, const Inspection& inspection,
                                   bool is_verbose = false);
// The report on an unfinished repair that the next start completes from this directory's own files.
[[nodiscard]] std::string describe_self_repair(const DataDirectory& directory, const Recovery& recovery,
                                               bool is_verbose);
// Returns a space and a sentence about the first damage other than a torn write, or an empty string.
[[nodiscard]] std::string name_first_damage(const Recovery& recovery);

}  // namespace quorate::storage
