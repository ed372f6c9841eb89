#pragma once

// The part of `quorate repair` that needs no application. It moves bad snapshots to the folder `quarantine-<n>`, and
// finds out whether a server without peers has to give up entries.

#include <string>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/inspect.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct RepairReport {
  bool done = false;  // It is false after a dry run.
  std::string quarantine;
  std::string text;  // Tells the operator what was found, moved and lost.
  bool loses_entries =
      false;  // Nothing was changed. The caller has to write a new cluster from the intact part.
};

// Repairs the directory, or only reports the plan if `act` is false. See verify() for `sink`.
//
// It fails with ErrorCode::refused if nothing is wrong, if nothing usable is left, or if it would have to give up
// entries of a cluster member. It also refuses if the whole log is missing, unless the operator has named the log's
// directory explicitly (`is_log_named`).
Result<RepairReport> repair(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool act, bool is_log_named = false,
                            const formats::SnapshotSink& sink = {}, NeedsSnapshot needs_snapshot = nullptr);

}  // namespace quorate::storage
