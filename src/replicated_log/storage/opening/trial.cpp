#include "replicated_log/storage/opening/trial.hpp"

#include <algorithm>
#include <array>
#include <ranges>

#include "replicated_log/storage/directory/lineage_file.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {

namespace {

// Whether the directory has started as a member, or has the files that a restore, a rescue or a repair leaves behind.
bool has_past(const DataDirectory& directory) {
  // A member may have no bootstrap record, but its start counter is at least the wall time in milliseconds.
  constexpr std::uint64_t standalone_starts_max = 1'000'000;
  if (directory.identity().starts > standalone_starts_max) {
    return true;
  }
  constexpr std::array names{"founding", "founding-copy", origin_file_name, "damaged", "salvage", "quarantine-1"};
  return std::ranges::any_of(names, [&directory](const char* name) {
    return directory.disk().exists(directory.paths().data + "/" + name).value_or(true) ||
           directory.disk().exists(directory.paths().log + "/" + name).value_or(true);
  });
}

// Older segments are shorter than their headers say. If a crash interrupts end_trial(), one of them is the newest.
bool is_half_deleted(const DataDirectory& directory, const Recovery& recovery) {
  return directory.newest_segment() == 0 && !directory.has_lost_slot() && recovery.damage.size() == 1 &&
         recovery.damage.front().kind == Damage::Kind::cut_segment;
}

Result<void> remove_trial_file(Disk& disk, const std::string& folder, const std::string& name) {
  const std::string path = folder + "/" + name;
  const Result<void> removed = disk.exists(path).value_or(true) ? disk.remove(path) : Result<void>();
  return removed ? disk.sync_directory(folder) : removed;
}

}  // namespace

bool is_trial(const DataDirectory& directory, const Inspection& inspection) {
  const Findings& findings = inspection.findings;
  const Recovery& recovery = inspection.recovery;
  const auto is_dispensable = directory.format().is_dispensable;
  const bool is_intact =
      (findings.log == LogState::intact && !findings.has_spare_damage) || is_half_deleted(directory, recovery);
  const bool has_identity =
      findings.directory == DirectoryState::in_cluster || findings.directory == DirectoryState::other_server;
  // Only without a snapshot does the log show all that has ever happened. An import begins with a snapshot too.
  if (is_dispensable == nullptr || !is_intact || !has_identity || recovery.snapshot) {
    return false;
  }
  const bool is_unused = std::ranges::all_of(recovery.log.recovered.entries, [=](const raft::Entry& entry) {
    return entry.kind == raft::EntryKind::noop ||
           (entry.kind == raft::EntryKind::command && is_dispensable(entry.command.view()));
  });
  return is_unused && !has_past(directory);
}

// The segments go from the newest to the oldest, so what a crash leaves is a shorter log and not a damaged one.
Result<void> end_trial(DataDirectory& directory) {
  Disk& disk = directory.disk();
  const std::string& data = directory.paths().data;
  const Result<std::vector<std::string>> segments = directory.names_in(directory.log_directory());
  if (!segments) {
    return std::unexpected(segments.error());
  }
  if (auto removed = remove_files(disk, data + "/history"); !removed) {
    return removed;
  }
  if (auto forgotten = directory.forget_log(); !forgotten) {
    return forgotten;
  }
  for (const std::string& name : std::views::reverse(*segments)) {
    if (auto removed = remove_trial_file(disk, directory.log_directory(), name); !removed) {
      return removed;
    }
  }
  for (const char* name : {"incidents", lineage_file_name, "identity"}) {
    if (auto removed = remove_trial_file(disk, data, name); !removed) {
      return removed;
    }
  }
  return {};
}

}  // namespace quorate::storage
