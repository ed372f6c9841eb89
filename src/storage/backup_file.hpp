#pragma once

// A backup is a snapshot file (docs/internals/formats/snapshot.md) outside any data directory, under any name.

#include <string>

#include "base/executor.hpp"
#include "base/result.hpp"
#include "storage/snapshots.hpp"
#include "wire/disk/snapshot_format.hpp"

namespace quorate::storage {

// Reads the whole file and delivers its items, with the checks and errors of load_snapshot().
Result<wire::SnapshotHeader> load_backup(const std::string& path, const SnapshotSink& sink, const Executor& executor);

}  // namespace quorate::storage
