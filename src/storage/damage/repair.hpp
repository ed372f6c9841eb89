#pragma once

// `quorate repair`: the explicit act that cuts a damaged log where its good part ends, for a server that has no peers
// to heal from (R-116, design chapter 8). What it cuts is kept beside, in quarantine-<n>.

#include <string>
#include <vector>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::storage {

struct RepairReport {
  bool done = false;  // False: it was only a plan.
  std::string quarantine;
  std::string text;  // For a person: what was found, what is moved and lost.
};

// With `act` false it only says what it would do. Refused where nothing is wrong, where nothing usable is left, and
// where the whole log is missing, unless `is_log_named`: then that is the place where it was. A crash in the middle
// leaves a directory that still does not start; repairing it again ends what was begun. `sink` is as for verify().
Result<RepairReport> repair(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool act, bool is_log_named = false,
                            const formats::SnapshotSink& sink = {}, NeedsSnapshot needs_snapshot = nullptr);

// Records that the operator accepts this loss, but no later one. The server may be running.
Result<void> write_acceptance(const DataDirectory& directory, const StoredLoss& loss);

}  // namespace quorate::storage
