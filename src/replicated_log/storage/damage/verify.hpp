#pragma once

// `quorate verify` reads a data directory, including the older snapshots and segments that a start skips, and reports
// what it has found (S-603).

#include <string>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/opening/decide.hpp"
#include "replicated_log/storage/opening/inspect.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct VerifyReport {
  Verdict verdict{};
  std::string text;           // The report for the operator, which ends with the verdict.
  bool has_diverged = false;  // The file `diverged` prevents a start, whatever the verdict is.
};

// Checks the directory without changing it. An error means that it could not be read: ErrorCode::busy, for example, if
// a server is using it. `is_verbose` adds the counts that are zero to the text. `sink` should build the state as a
// start does, in order to detect a snapshot that has valid checksums but does not load.
Result<VerifyReport> verify(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool is_verbose = false, const formats::SnapshotSink& sink = {},
                            NeedsSnapshot needs_snapshot = nullptr);

// Calls recover() for all snapshots and segments. With an empty sink, the snapshots' items are only counted.
Result<Recovery> recover_everything(DataDirectory& directory, const Executor& executor,
                                    const formats::SnapshotSink& sink = {});

// Inspects all files for `verify` and `repair`. If a restored directory still has an old log, it fails as invalid, with
// the message of a start. That log is not the directory's own, so neither command may judge it.
Result<Inspection> inspect_everything(DataDirectory& directory, const Executor& executor,
                                      const formats::SnapshotSink& sink, NeedsSnapshot needs_snapshot);

}  // namespace quorate::storage
