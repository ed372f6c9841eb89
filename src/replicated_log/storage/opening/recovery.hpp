#pragma once

// Loads the newest usable snapshot and the log after it, and reports all damage that it meets.
// A start, `quorate verify` and `quorate repair` all use this code (S-603).

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/log/wal.hpp"
#include "replicated_log/storage/opening/explain_damage.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct LogContents {
  raft::Recovered recovered;  // It has the entries from the snapshot up to the first damage.
  Wal::Position position;     // Where Wal::open() continues the log, unless damage prevents that.
  std::vector<Damage> damage;
  std::uint64_t segments = 0;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  Index last_seen{};                // The highest index in any valid record, including those after damage.
  bool had_peers = false;           // A configuration after the damage has several voters.
  std::uint64_t starts = 0;         // The highest start counter of this server that the log shows.
  std::uint32_t feature_level = 0;  // The highest feature level in the no-op entries after the snapshot.
  // The numbers of the segments after the damage. Their entries are not used, and a repair moves the files away.
  std::vector<std::uint64_t> cut_off;
  std::uint64_t first_segment = 0;  // The first segment that continues the snapshot, or 0 if none does.
  std::optional<LogMark> mark;      // The identity file's mark. It is empty if that file is older than the log.
  bool has_unreadable = false;      // The device failed to read a block. The error may be temporary.

  // Tells both the Raft core and Wal::open() whether the last acknowledged write may be missing.
  void set_doubt(bool is_in_doubt) { recovered.may_lack_last = position.may_lack_last = is_in_doubt; }
};

struct RecoverOptions {
  // Also reads the segments and snapshots that a start does not need, as `quorate verify` does. The sink then receives
  // every snapshot in turn, so its state is of no use afterwards.
  bool everything = false;
  // It is called after every few MiB of log, on any thread of the executor. If it returns true, recovery fails with
  // ErrorCode::refused. To interrupt the loading of a snapshot, let the sink return an error.
  std::function<bool()> should_stop = nullptr;
};

struct Recovery {
  std::optional<SnapshotFile> snapshot;           // The snapshot that was loaded.
  std::optional<formats::SnapshotHeader> header;  // That snapshot's header.
  LogContents log;
  std::vector<Damage> damage;  // The damage in the snapshots, followed by the damage in the log.
  std::uint64_t snapshots = 0;
  std::uint64_t starts = 0;         // This server's highest start counter in the snapshots and the log.
  std::uint32_t feature_level = 0;  // The highest feature level in the snapshot and the log.

  bool is_incomplete = false;  // An earlier start has cut damage out of the log, and its repair is not over.
  bool is_snapshot_salvaged = false;  // `snapshot` was loaded from the folder `salvage`, where an earlier start put it.
  bool has_unreadable = false;        // The device failed to read a block of the log or of a snapshot.
  // The environmental error that kept a newer snapshot from loading. The older snapshot and the log give the
  // same state.
  std::optional<Error> obstacle;

  // Returns false if damage may have destroyed acknowledged entries. The log then cannot be continued as it is.
  [[nodiscard]] bool may_start() const;
};

// Whether the server once had a log, but no segment was found. The log may be in a separate dataLogDir.
[[nodiscard]] bool lacks_whole_log(const DataDirectory& directory, const Recovery& recovery);

// Loads the newest usable snapshot into `sink`, and reads the log after it, in parallel if the executor has threads. It
// changes nothing on disk. Every returned entry has passed the checks of formats::ContentFormat, and so can be applied.
// A start passes the result to inspect_log().
//
// Damage is returned in Recovery::damage. An error means that reading could not be completed. Errors: environmental
// ones; io; invalid for a snapshot of another cluster; unsupported for a header, entry or item of a newer version
//
Result<Recovery> recover(DataDirectory& directory, const formats::SnapshotSink& sink, const Executor& executor,
                         const RecoverOptions& options = {});

}  // namespace quorate::storage
