#pragma once

// Writes the node's output to the write-ahead log, on a thread of its own. As an exception, a standalone server flushes
// a small batch on the loop thread, because switching threads costs about half as much as a flush
// (docs/performance.md). At most one flush runs at a time, and anything staged meanwhile goes into the next one.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "replicated_log/host/common/host_stats.hpp"
#include "replicated_log/host/disk/disk_environment.hpp"
#include "replicated_log/host/disk/storage_options.hpp"
#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/node/common/pump.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/storage/log/wal.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::host {

class LogWriter {
 public:
  LogWriter(const StorageOptions& options, storage::Wal& wal, DiskEnvironment& environment);

  // Stages the part of the node's output that must be made durable.
  void stage(const node::Output& output);
  // Starts to write the staged data, unless a flush is already running. With `may_wait`, the flush may block the
  // calling thread, provided that the disk is fast and the configuration allows it.
  void flush(bool may_wait);
  // Blocks until all staged data is durable or cannot be made so. `run_loop_tasks` must wait for tasks that were posted
  // to the loop, and run them.
  void flush_all(const std::function<void()>& run_loop_tasks);
  // Installs the complete snapshot in the file `staged`, and restarts the log after its last entry `point`.
  // This waits for any running flush. `done` is called on the loop thread before take_durable() returns the
  // installation's token. If `done` gets no_space, nothing has changed. Other errors are reported by failed().
  using Installed = std::move_only_function<void(const Result<void>&)>;
  void install(std::string staged, raft::LogId point, Installed done);
  // The newest durable token, if the disk has completed an fsync since the last call. It may be the same as before.
  std::optional<raft::PersistToken> take_durable();

  // Call this when the server is idle. Appends a marker record with the commit index, unless the marker would add
  // nothing new. After a crash, the marker shows that the record before it was completely written.
  void idle(Index commit);
  // Continues the log in a new segment.
  void close_segment();
  // Retries work that failed for lack of disk space. Call this once a second.
  void tick();
  // Allows the reuse of segments that lie entirely below `index`.
  void release(Index index);

  // While the disk is full, reads are served and client writes are refused.
  [[nodiscard]] bool is_disk_full() const { return disk_full_; }
  [[nodiscard]] node::DiskSpace space() const;
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  [[nodiscard]] bool is_busy() const { return wal_.flush_under_way(); }
  // A moving average of the time from starting a flush until the loop learns of its end, or 0 before the first one.
  [[nodiscard]] std::int64_t usual_flush_us() const { return usual_flush_us_; }
  // The same time for the latest flush alone.
  [[nodiscard]] std::int64_t latest_flush_us() const { return latest_flush_us_; }
  [[nodiscard]] const storage::Wal& wal() const { return wal_; }
  [[nodiscard]] const LogStats& stats() const { return stats_; }

 private:
  struct Outcome {
    Result<void> result;
    std::int64_t took_us = 0;
  };
  Outcome run(storage::Wal::Flush& flush, std::function<void()> on_sync = {}) const;
  struct Installation {
    std::string staged;
    raft::LogId point;
    Installed done;
  };
  void begin_installation();
  storage::Wal::Flush begin_flush();
  void flush_inline();
  void flush_on_thread();
  void take_back(storage::Wal::Flush&& flush, const Outcome& outcome);
  void keep_house();
  void kept_house(storage::Wal::Flush&& job, const Result<void>& result);
  void judge_space(const Result<void>& latest);

  const StorageOptions& options_;
  storage::Wal& wal_;
  DiskEnvironment& environment_;
  std::size_t staged_entries_ = 0;
  std::optional<Installation> installation_;  // A snapshot installation that waits for the running flush to end.
  MonoTime quick_since_{};  // After a slow flush, the time from which the loop thread may flush again.
  MonoTime flush_began_{};
  std::int64_t usual_flush_us_ = 0;
  std::int64_t latest_flush_us_ = 0;
  raft::PersistToken durable_{};
  bool has_synced_ = false;  // An fsync has completed since the last take_durable().
  bool is_keeping_house_ = false;
  // Preparing or releasing segments has failed for an external reason, such as permissions, and will be retried
  //
  bool is_put_off_ = false;
  bool disk_full_ = false;
  bool may_wait_ = true;       // The argument of the latest flush().
  bool is_full_told_ = false;  // The full disk has been logged.
  int ticks_with_space_ = 0;   // Ticks since the disk was last full.
  std::optional<Error> failed_;
  LogStats stats_;
};

}  // namespace quorate::host
