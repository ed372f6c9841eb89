#pragma once

// AppendJob does the disk work of one flush, or of installing a snapshot. It owns the open segment while it runs, so
// any thread can run it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "replicated_log/storage/log/staged.hpp"
#include "replicated_log/storage/segment/segment.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct AppendJob {
  // A received snapshot that replaces the log.
  struct Install {
    std::string path;
    raft::LogId point;               // The snapshot's last entry.
    bool follows_unwritten = false;  // An earlier flush still waits for space.
  };

  DataDirectory* directory = nullptr;
  std::uint64_t segment_bytes = 0;
  bool force_sync = true;
  bool syncs = true;  // Whether this flush calls fdatasync. On a full disk it does so even without force_sync.
  SegmentWriter writer;
  Staged staged;
  std::optional<Install> snapshot;
  std::string buffer;
  std::function<void()> on_sync;

  // These three are set if the job has to begin a new segment.
  std::uint64_t generation = 0;
  std::optional<Spare> spare;  // The job clears it when the file has become a segment.
  std::string hasty_path;      // The name of the file that the job creates if it has no spare.

  // The results.
  std::uint64_t start = 0;        // The offset of the first record in the open segment.
  std::optional<Segment> closed;  // The previous segment, if the job has begun a new one.
  bool is_laid = false;           // `buffer` holds the records, and the writer's offset is already past them.
  std::optional<Error> error;

  Result<void> run() { return snapshot ? install() : append(); }

 private:
  Result<void> append();
  Result<void> lay_records();
  Result<void> record_mark();
  Result<void> take_spare(std::uint64_t bytes);
  Result<void> roll(std::uint64_t bytes);
  Result<void> install();
};

}  // namespace quorate::storage
