#pragma once

// SnapshotPolicy decides when to take a snapshot, from the entries and bytes applied since the last one.
//
// The log may grow about as large as the state, so that writing snapshots costs no more than writing the log. A restart
// loads all entries after the snapshot, so those entries must also fit in memory beside the state. The thresholds are
// randomized so that the servers of a cluster rarely need their snapshots at once.

#include <cstdint>
#include <functional>

#include "replicated_log/node/common/node_types.hpp"
#include "support/base/prng.hpp"

namespace quorate::node {

// A snapshot that is due may wait for those of the peers. An urgent one may not.
enum class SnapshotNeed : std::uint8_t { none, due, urgent };

class SnapshotPolicy {
 public:
  // The part of NodeConfig::memory_bytes that the process needs besides its state, including requests in flight.
  static constexpr std::uint64_t base_process_bytes = 128U << 20;

  SnapshotPolicy(const NodeConfig& config, std::function<StateSize()> size, Prng prng);

  void count_applied(const raft::Entry& entry) {
    ++entries_;
    bytes_ += sizeof(raft::Entry) + entry.command.size();
  }
  // A snapshot is urgent after twice the entries that make it due, at a full limit in bytes, or when the log uses half
  // of its memory limit. `disk_bytes` is what the entries applied since the newest snapshot occupy on disk. A small
  // write that is flushed alone occupies a whole block, and a restart has to read all those blocks.
  [[nodiscard]] SnapshotNeed need(std::uint64_t disk_bytes, MonoTime now) const;
  // Returns whether a snapshot is needed even without counting the disk.
  [[nodiscard]] bool is_due(MonoTime now) const { return need(0, now) != SnapshotNeed::none; }

  // A snapshot that has begun either becomes durable or fails. After a failure, the next one is due in ten seconds.
  void on_begun();
  void on_durable();
  void on_failed(MonoTime now);
  // A snapshot from the leader has replaced the state and the log.
  void on_installed();

  // Whether a restart would lack the memory for the log after the newest durable snapshot.
  [[nodiscard]] bool log_exceeds_memory() const { return uncovered_bytes_ + bytes_ > log_bytes_max(); }
  // Whether proposals must wait for the snapshot in progress, because the log is too large for memory.
  [[nodiscard]] bool blocks_proposals() const { return is_in_progress_ && log_exceeds_memory(); }
  // Whether the log is too large for memory and cannot shrink, because snapshots fail.
  [[nodiscard]] bool is_stuck() const { return has_failed_ && log_exceeds_memory(); }

 private:
  void draw_thresholds();
  [[nodiscard]] std::uint64_t log_bytes_max() const;

  const NodeConfig& config_;
  std::function<StateSize()> size_;
  Prng prng_;
  std::uint64_t entries_ = 0;          // The entries applied since the last snapshot began.
  std::uint64_t bytes_ = 0;            // The size of those entries.
  std::uint64_t uncovered_bytes_ = 0;  // The size of earlier entries that no durable snapshot covers yet.
  std::uint64_t entries_threshold_ = 0;
  std::uint64_t bytes_threshold_ = 0;
  std::uint64_t state_share_ = 0;  // A random factor, in 1024ths, for the thresholds that depend on the state's size.
  bool is_in_progress_ = false;
  bool has_failed_ = false;  // No snapshot has become durable since the last failure.
  MonoTime not_before_{};
};

}  // namespace quorate::node
