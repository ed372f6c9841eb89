#pragma once

// LogAppender owns the end of the log: the open segment, and the entries that wait for the next flush. It hands both to
// an AppendJob, and takes the segment back when the job has run. The methods that Wal forwards are described there.
//
// Invariants: at most one job runs at a time. Entries reach the disk in the order in which they were staged, also when
// a flush finds the disk full and is repeated.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/storage/log/append_job.hpp"
#include "replicated_log/storage/log/log_growth.hpp"
#include "replicated_log/storage/log/retention.hpp"
#include "replicated_log/storage/log/spare_segments.hpp"

namespace quorate::storage {

class LogAppender {
 public:
  LogAppender(DataDirectory& directory, const WalConfig& config, SpareSegments& spares, Retention& retention,
              LogMap& map, LogGrowth& growth)
      : directory_(directory), config_(config), spares_(spares), retention_(retention), map_(map), growth_(growth) {}

  // Begins the first segment of this start, and durably copies `position.tail` into it. It returns disk errors.
  Result<void> open(const LogPosition& position);
  // Records a clean stop in the identity file. No job may be running or waiting to be repeated.
  Result<void> seal();

  void stage(const std::optional<raft::HardState>& hard_state, std::span<const raft::Entry> entries, Index commit_hint,
             raft::PersistToken token);
  void stage_configuration(raft::LogId newest) { staged_.configuration = newest; }
  void stage_marker(Index commit_hint);
  void close_segment();
  void end_doubt() { staged_.ends_doubt = is_in_doubt_; }

  [[nodiscard]] std::unique_ptr<AppendJob> take_flush();
  [[nodiscard]] std::unique_ptr<AppendJob> take_install(const std::string& path, raft::LogId point);
  void finish(std::unique_ptr<AppendJob> job);
  // Lets a flush that found the disk full try again.
  void unblock() { is_blocked_ = false; }

  [[nodiscard]] bool has_staged() const { return (staged_.pending || unwritten_) && !is_blocked_; }
  [[nodiscard]] std::size_t staged_bytes() const { return staged_.payload.size(); }
  [[nodiscard]] bool is_job_running() const { return running_ != Running::nothing; }
  [[nodiscard]] bool is_installing() const { return running_ == Running::install; }
  [[nodiscard]] bool waits_for_space() const { return shortage_ != Shortage::none; }
  [[nodiscard]] bool overwrites_fail() const { return shortage_ == Shortage::overwrite; }
  [[nodiscard]] std::uint64_t room() const;

  // These describe the log as of the last finished job, so they are valid while the next one runs.
  [[nodiscard]] raft::PersistToken durable() const { return durable_; }
  [[nodiscard]] const LogMark& mark() const { return mark_; }
  [[nodiscard]] const Segment& open_segment() const { return open_segment_; }
  [[nodiscard]] std::uint64_t flushed_offset() const { return flushed_offset_; }

 private:
  enum class Running : std::uint8_t { nothing, flush, install };
  // The step for which the last flush found no space.
  enum class Shortage : std::uint8_t { none, new_segment, overwrite };

  std::unique_ptr<AppendJob> take_job(Running kind);
  void note_open_segment();
  void note_failure(std::unique_ptr<AppendJob> job);
  void note_flush(AppendJob& job);
  void note_install(AppendJob& job);
  std::vector<std::optional<raft::LogId>> map_tail(const LogPosition& position, std::uint64_t sequence);
  void map_records(const Staged& records, std::uint64_t position);

  DataDirectory& directory_;
  const WalConfig config_;
  SpareSegments& spares_;
  Retention& retention_;
  LogMap& map_;
  LogGrowth& growth_;

  SegmentWriter writer_;  // A running job takes over the writer's file.
  Staged staged_;
  // The buffers of the last flush, which the next one reuses.
  Staged spent_;
  std::string spent_buffer_;
  Running running_ = Running::nothing;
  std::uint64_t running_bytes_ = 0;

  Shortage shortage_ = Shortage::none;
  bool is_blocked_ = false;               // The failed flush waits for the next spare job.
  std::unique_ptr<AppendJob> unwritten_;  // A flush that could not overwrite the segment. It is repeated byte for byte.

  raft::PersistToken durable_{};
  LogMark mark_;
  Segment open_segment_;
  std::uint64_t flushed_offset_ = 0;
  bool is_last_unproven_ = false;  // The last record has contents, and no later one proves it durable.
  bool is_in_doubt_ = false;       // The identity file records doubt or a loss.
};

}  // namespace quorate::storage
