#pragma once

// `quorate verify`: reads a data directory whole, as a start would and more, and says what it found (S-603).

#include <string>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/recovery/decide.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::storage {

struct VerifyReport {
  Verdict verdict{};
  std::string text;           // For a person; ends with the verdict.
  bool has_diverged = false;  // The file `diverged` prevents a start, whatever the verdict is.
};

// Changes nothing. Errors: what kept it from reading, as a server that is running on the directory (busy).
// The text includes counters that are zero only if `is_verbose`. `sink` builds the state as a start does, so that
// a snapshot counts as damaged if its checksums are right and it does not load.
Result<VerifyReport> verify(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool is_verbose = false, const formats::SnapshotSink& sink = {},
                            NeedsSnapshot needs_snapshot = nullptr);

// An empty sink only counts.
Result<Recovery> recover_everything(DataDirectory& directory, const Executor& executor,
                                    const formats::SnapshotSink& sink = {});

}  // namespace quorate::storage
