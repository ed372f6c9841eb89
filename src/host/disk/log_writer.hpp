#pragma once

// Carries the node's output to the write-ahead log, on a thread of its own. Only a standalone server flushes in the
// loop, while one small batch is all there is, because handing over costs about half a flush (docs/performance.md). At
// most one flush is under way; what is staged meanwhile is the next one.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/ids.hpp"
#include "base/result.hpp"
#include "host/common/host_stats.hpp"
#include "host/disk/disk_environment.hpp"
#include "host/disk/storage_options.hpp"
#include "node/common/node_types.hpp"
#include "node/common/pump.hpp"
#include "raft/common/types.hpp"
#include "storage/log/wal.hpp"

namespace quorate::host {

class LogWriter {
 public:
  LogWriter(const StorageOptions& options, storage::Wal& wal, DiskEnvironment& environment);

  // Takes the durable part of the node's output.
  void stage(const node::Output& output);
  // Starts to write what is staged, unless a flush is under way already. `may_wait`: here and now, if the disk is
  // quick and the configuration allows it.
  void flush(bool may_wait);
  // The same, and does not return before all that is staged is durable, or cannot be made so. `run_loop_tasks`
  // waits for tasks that were given to the loop, and runs them.
  void flush_all(const std::function<void()>& run_loop_tasks);
  // As soon as no flush is under way the log begins anew behind `point`, the end of the snapshot that was staged whole
  // in the file `staged`. `done` is called on the loop before the token of that is handed out; with no_space
  // nothing has changed. Other errors are failed()'s.
  using Installed = std::move_only_function<void(const Result<void>&)>;
  void install(std::string staged, raft::LogId point, Installed done);
  // The newest durable token, if the disk has completed an fsync since the last call. It may be the same as before.
  std::optional<raft::PersistToken> take_durable();

  // With nothing else to do: proves the last record durable, and notes how much is committed; each once.
  void idle(Index commit);
  // Continues the log in a new segment.
  void close_segment();
  // Once a second: asks for room again if there was none.
  void tick();
  // Segments wholly below may be reused.
  void release(Index index);

  // Reads go on and client writes are refused.
  [[nodiscard]] bool is_disk_full() const { return disk_full_; }
  [[nodiscard]] node::DiskSpace space() const;
  // A write or sync failed: the process must stop.
  [[nodiscard]] const std::optional<Error>& failed() const { return failed_; }
  [[nodiscard]] bool is_busy() const { return wal_.flush_under_way(); }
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
  std::optional<Installation> installation_;  // Waits for the flush that is under way.
  MonoTime quick_since_{};                    // When a flush in the loop is allowed again.
  raft::PersistToken durable_{};
  bool has_synced_ = false;  // Since take_durable().
  bool is_keeping_house_ = false;
  bool is_put_off_ = false;  // The environment has refused the latest housekeeping.
  bool disk_full_ = false;
  bool may_wait_ = true;       // As it was said last.
  bool is_full_told_ = false;  // To whoever reads the server's log.
  int ticks_with_space_ = 0;   // Since it was full.
  std::optional<Error> failed_;
  LogStats stats_;
};

}  // namespace quorate::host
