#include "replicated_log/node/state/snapshot_policy.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::node {
namespace {

constexpr std::int64_t snapshot_retry_ms = 10000;
constexpr std::uint64_t whole_share = 1024;
constexpr std::uint64_t small_log_bytes = 256U << 20;  // Below this, the log's size triggers no snapshot.
// The log may always use this much memory, however little is free.
constexpr std::uint64_t smallest_log_bytes = 16U << 20;

}  // namespace

SnapshotPolicy::SnapshotPolicy(const NodeConfig& config, std::function<StateSize()> size, Prng prng)
    : config_(config), size_(std::move(size)), prng_(prng) {
  ensure(config.snapshot_entries > 0, "the entry threshold for snapshots is positive");
  ensure(config.snapshot_log_bytes > 0, "the byte threshold for snapshots is positive");
  draw_thresholds();
}

void SnapshotPolicy::draw_thresholds() {
  const auto half_to_whole = [this](std::uint64_t whole) { return whole - prng_.below(whole / 2 + 1); };
  entries_threshold_ = half_to_whole(config_.snapshot_entries);
  bytes_threshold_ = half_to_whole(config_.snapshot_log_bytes);
  state_share_ = half_to_whole(whole_share);
}

std::uint64_t SnapshotPolicy::log_bytes_max() const {
  if (config_.memory_bytes == 0) {
    return UINT64_MAX;
  }
  const std::uint64_t taken = size_().bytes + base_process_bytes;
  return std::max(smallest_log_bytes, config_.memory_bytes - std::min(config_.memory_bytes, taken));
}

SnapshotNeed SnapshotPolicy::need(std::uint64_t disk_bytes, MonoTime now) const {
  constexpr std::uint64_t small_bytes_on_disk = 768U << 20;  // A restart reads this much in six seconds at 125 MB/s.
  const StateSize size = size_();
  if (now < not_before_ || size.is_busy) {
    return SnapshotNeed::none;
  }
  const auto share = [this](std::uint64_t whole) { return whole * state_share_ / whole_share; };
  const std::uint64_t entries_max =
      std::max(entries_threshold_, config_.snapshot_entries_grow ? share(size.entries_worth_snapshot) : 0);
  // The thresholds in bytes are a random part of their limits, and a snapshot may wait only for the rest.
  const auto by_bytes = [&](std::uint64_t bytes, std::uint64_t limit) {
    if (bytes >= std::min(config_.snapshot_log_bytes, limit)) {
      return SnapshotNeed::urgent;
    }
    return bytes >= std::min(bytes_threshold_, share(limit)) ? SnapshotNeed::due : SnapshotNeed::none;
  };
  // The other half of the log's memory is for the entries that arrive during the snapshot.
  if (bytes_ >= log_bytes_max() / 2 || entries_ / 2 >= entries_max) {
    return SnapshotNeed::urgent;
  }
  return std::max({entries_ >= entries_max ? SnapshotNeed::due : SnapshotNeed::none,
                   by_bytes(bytes_, std::max(small_log_bytes, size.bytes)),
                   by_bytes(is_in_progress_ ? 0 : disk_bytes, std::max(small_bytes_on_disk, size.bytes / 3))});
}

void SnapshotPolicy::on_begun() {
  entries_ = 0;
  uncovered_bytes_ += std::exchange(bytes_, 0);
  is_in_progress_ = true;
  draw_thresholds();
}

void SnapshotPolicy::on_durable() {
  uncovered_bytes_ = 0;
  is_in_progress_ = false;
  has_failed_ = false;
}

void SnapshotPolicy::on_failed(MonoTime now) {
  is_in_progress_ = false;
  has_failed_ = true;
  entries_ = UINT64_MAX / 2;  // Above every threshold, so the retry waits for no peer.
  not_before_ = after_ms(now, snapshot_retry_ms);
}

void SnapshotPolicy::on_installed() {
  entries_ = 0;
  bytes_ = 0;
  on_durable();
}

}  // namespace quorate::node
