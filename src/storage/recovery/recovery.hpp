#pragma once

// What a data directory holds: the newest usable snapshot, the log after it, and a verdict on every record that does
// not check. `quorate verify` and `quorate repair` are the same code (S-603).

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "raft/common/types.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log/wal.hpp"
#include "storage/recovery/explain_damage.hpp"
#include "storage/snapshot/snapshots.hpp"

namespace quorate::storage {

struct LogContents {
  raft::Recovered recovered;  // Entries after the snapshot's point only; what follows damage is left out.
  Wal::Position position;     // Where the log continues, if damage does not forbid it.
  std::vector<Damage> damage;
  std::uint64_t segments = 0;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  Index last_seen{};                // The highest index that any valid record holds, behind damage too.
  bool had_peers = false;           // A configuration behind damage names several voters.
  std::uint64_t starts = 0;         // The highest start counter of this server that the log shows.
  std::uint32_t feature_level = 0;  // The highest one that a term's start after the snapshot names.
  // Segments that lie behind damage: not part of what was read. Repair moves them away.
  std::vector<std::uint64_t> cut_off;
  std::uint64_t first_segment = 0;  // Reading began there; 0: no segment reaches the snapshot.
  std::optional<LogMark> mark;      // Unless the log is newer than the identity file.
  bool has_unreadable = false;      // The device did not return some block, which may pass.

  // Tells both the Raft core and Wal::open() whether the last acknowledged write may be missing.
  void set_doubt(bool is_in_doubt) { recovered.may_lack_last = position.may_lack_last = is_in_doubt; }
};

struct RecoverOptions {
  bool everything = false;  // For verify: segments and snapshots that a start does not need are read as well.
  // The sink then gets every snapshot in turn, so its state is of no use afterwards.
  // Asked every few MiB of the log that are scanned, from any thread of the executor; true: reading ends with
  // ErrorCode::refused. (The snapshot's reader is the sink's own, and may end it there.)
  std::function<bool()> should_stop = nullptr;
};

struct Recovery {
  std::optional<SnapshotFile> snapshot;           // The one that was loaded.
  std::optional<formats::SnapshotHeader> header;  // Its header.
  LogContents log;
  std::vector<Damage> damage;  // All of it: snapshots', then the log's.
  std::uint64_t snapshots = 0;
  std::uint64_t starts = 0;         // The highest start counter of this server that snapshot or log show.
  std::uint32_t feature_level = 0;  // The highest one that snapshot or log name.

  bool is_incomplete = false;  // An earlier start has cut damage out of the log, and its repair is not over.
  bool is_snapshot_salvaged = false;  // That start has moved `snapshot` to the folder `salvage`, and it verifies now.
  bool has_unreadable = false;        // As in LogContents, for the snapshots too.
  // Why a newer snapshot could not be opened. The older one and the log give the same state.
  std::optional<Error> obstacle;

  // False: damage may have cost acknowledged entries, so the log cannot be continued as it is.
  [[nodiscard]] bool may_start() const;
};

// This server had a log, and no file of it is here: it may lie in a directory of its own (dataLogDir).
[[nodiscard]] bool lacks_whole_log(const DataDirectory& directory, const Recovery& recovery);

// Reads without changing anything, the log beside the snapshot where the executor has threads;
// DataDirectory::begin_start(recovery.starts) is the first write, and then Wal::open(recovery.log.position). Errors are
// what kept it from reading: those of the environment, io, invalid (a snapshot of another
// cluster or server), unsupported (R-121: anything in a header, an entry or an item that a newer version wrote). What
// it found wrong is in `damage`; entries that are handed out can be carried out (formats::ContentFormat).
Result<Recovery> recover(DataDirectory& directory, const formats::SnapshotSink& sink, const Executor& executor,
                         const RecoverOptions& options = {});

}  // namespace quorate::storage
