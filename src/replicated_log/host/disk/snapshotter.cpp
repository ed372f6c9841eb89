#include "replicated_log/host/disk/snapshotter.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/storage/directory/lineage_file.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {

namespace {

// How many items are serialized between two checks of the write queue. It is low because an item may take a megabyte.
constexpr std::size_t items_a_step = 8;
// A request that arrives during a slice waits for its end, and a write meets several slices on its way.
constexpr std::int64_t short_slice_us = 50;
constexpr std::int64_t long_slice_us = 500;
constexpr std::int64_t slice_us_max = 1000;
// From this rate on, the log counts as growing fast.
constexpr std::int64_t fast_entries_a_ms = 10;
// The worker reports back after this many blocks, so that the loop learns that the queue has space again.
constexpr int blocks_a_job = 4;
// A snapshot that blocks writes is abandoned if the disk makes no progress for this long.
constexpr std::int64_t stall_us = 5'000'000;
constexpr std::int64_t wait_ms_min = 5'000;
constexpr std::int64_t wait_ms_max = 160'000;
// The backoff is shorter on a full disk, because space may be freed at any time and writes may be waiting for the
// snapshot.
constexpr std::int64_t wait_full_ms_max = 20'000;

// A failed write or sync is fatal. A lack of space or of permission is not.
bool is_final(const Error& error) {
  return !storage::is_environmental(error) && error.code != ErrorCode::refused;
}

}  // namespace

Snapshotter::Snapshotter(const StorageOptions& options, storage::DataDirectory& directory, node::Node& node,
                         DiskEnvironment& environment, const KnownSnapshots& known)
    : options_(options),
      wanted_(options.snapshots_kept),
      directory_(directory),
      node_(node),
      environment_(environment),
      keeper_(directory),
      disk_bytes_(known.bytes) {
  for (const Index index : known.damaged) {
    keeper_.distrust(index);
  }
  if (known.loaded) {
    keeper_.trust(*known.loaded);
    newest_ = *known.loaded;
    newest_time_ = known.loaded_time;
  }
}

void Snapshotter::consider(bool due, bool disk_full, std::uint64_t log_segments, MonoTime now) {
  const bool was_full = std::exchange(was_full_, disk_full);
  if (disk_full && !was_full) {
    // Keep only the newest snapshot. The log is retained back to the oldest snapshot, and may be what fills the disk.
    ++purges_;
    environment_.run_on(DiskThread::snapshots, [this, retain = kept()] { purge(retain); });
  } else if (was_full && !disk_full) {
    not_before_ = now;  // Retry at once, before the log uses up the freed space.
  }
  // Snapshots normally become due through writes, but a server with a full disk refuses writes. So also start a
  // snapshot if it would free log segments (`relieves`). Do not start one during a purge: the purge may keep the worker
  // thread busy reading an old snapshot, and the new snapshot's data would pile up in memory.
  const bool relieves = disk_full && log_segments > 1 && node_.applied() > newest_;
  if ((due || relieves) && !is_running() && !failed_ && !node_.has_diverged() && purges_ == 0 && now >= not_before_ &&
      node_.application().may_snapshot()) {
    begin(now);
  }
}

void Snapshotter::purge(std::size_t retain) {
  Purge purge{.done = keeper_.purge(retain)};
  purge.failed_sync = keeper_.has_failed_sync();
  environment_.run_on_loop([this, purge = std::move(purge)] { purged(purge); });
}

void Snapshotter::purged(const Purge& purge) {
  --purges_;
  ensure(purges_ >= 0, "each purge reports once");
  if (purge.failed_sync) {
    failed_ = purge.done.error();
    return;
  }
  if (!purge.done) {
    options_.logger.warning(
        fmt::format("cannot delete old snapshots and log segments; retrying after the next snapshot: {}",
                    purge.done.error().message));
    return;
  }
  for (const Error& failure : purge.done->failures) {
    options_.logger.warning(
        fmt::format("cannot delete an old snapshot; retrying after the next snapshot: {}", failure.message));
  }
  release_ = std::max(release_.value_or(Index{}), purge.done->release);
  disk_bytes_ = purge.done->bytes;
}

void Snapshotter::begin(MonoTime now) {
  walking_ = true;
  began_ = now;
  const formats::SnapshotHeader header = node_.snapshot_header();
  point_ = header.point;
  awaits_log_ = true;
  writer_ = std::make_unique<storage::SnapshotWriter>(directory_, header, options_.force_sync);
  environment_.exclusively([this] { node_.begin_snapshot([this](ByteView item) { writer_->add(item); }); });
  environment_.on_snapshot_begun(point_);
  options_.logger.debug(fmt::format("starting a snapshot at index {}", raw(point_.index)));
}

// The state may be ahead of the log on disk, but a snapshot file must never be. So the walk begins only once
// the snapshot's entry is flushed. The application preserves the state of that entry meanwhile, as it does during the
// walk.
void Snapshotter::await_log() {
  if (awaits_log_ && node_.core().durable_index() >= point_.index) {
    awaits_log_ = false;
    store_lineage(point_);
    environment_.on_snapshot_logged();
  }
}

void Snapshotter::store_lineage(raft::LogId point) {
  formats::Lineage lineage = node_.gate().lineage_at(point);
  if (!options_.has_peers || lineage.empty()) {
    return;
  }
  // The snapshot itself says how far its term goes, so the file rarely changes.
  lineage.back().last = std::min(lineage.back().last, next(lineage.back().first));
  environment_.run_on(DiskThread::snapshots, [this, lineage = std::move(lineage)] {
    const Result<void> written =
        storage::read_lineage(directory_) == lineage ? Result<void>() : storage::write_lineage(directory_, lineage);
    if (!written && !storage::is_environmental(written.error())) {
      environment_.run_on_loop([this, error = written.error()] { failed_ = error; });
    }
  });
}

bool Snapshotter::step(MonoTime turn) {
  if (!is_running() || is_abandoned_) {
    return false;
  }
  await_log();
  if (can_walk()) {
    walk(turn);
  }
  if (!is_running() || is_abandoned_) {
    return true;
  }
  hand_over();
  give_up_if_stalled(turn);
  return can_walk();
}

bool Snapshotter::can_walk() const {
  return walking_ && !awaits_log_ && writer_->has_room() && !node_.application().is_snapshot_waiting();
}

// The longer this loop iteration has taken, the more time the snapshot gets, so that a busy loop cannot starve it. If
// the log grows fast, the snapshot must also finish soon, because a restart would have to replay all of that log.
std::int64_t Snapshotter::slice_us(MonoTime turn, MonoTime now) const {
  const auto entries = static_cast<std::int64_t>(raw(node_.applied()) - raw(point_.index));
  const bool grows_fast =
      entries > fast_entries_a_ms * (elapsed_us(began_, now) / 1000) || node_.snapshots().log_exceeds_memory();
  return std::clamp(elapsed_us(turn, now) / 4, grows_fast ? long_slice_us : short_slice_us, slice_us_max);
}

// Serializes the next portion of the state.
void Snapshotter::walk(MonoTime turn) {
  bool done = false;
  // Start the timer inside exclusively(), because waiting for the lock could otherwise use up the whole slice.
  environment_.exclusively([&] {
    const MonoTime now = environment_.now();
    const MonoTime end = after_us(now, slice_us(turn, now));
    std::size_t left = options_.snapshot_items_a_turn;
    do {
      const std::size_t items = std::min(items_a_step, left);
      left -= items;
      done = node_.application().step_snapshot(items);
    } while (!done && left > 0 && can_walk() && environment_.now() < end);
  });
  if (done && !node_.confirm_state()) {
    abandon();  // A snapshot of a corrupt state would not load, and must not displace a good one.
  } else if (const std::optional<Error> why = done ? node_.application().snapshot_failure() : std::nullopt) {
    give_up(*why);
  } else if (done) {
    walking_ = false;
    writer_->end(node_.application().take_attachments());
  }
}

void Snapshotter::hand_over() {
  if (job_under_way_ || !writer_->has_work()) {
    return;
  }
  job_under_way_ = true;
  job_began_ = environment_.now();
  environment_.run_on(DiskThread::snapshots, [this, retain = kept()] {
    Result<bool> more = true;
    for (int count = 0; count < blocks_a_job && more && *more && writer_->has_work(); ++count) {
      more = writer_->work();
    }
    const bool is_whole = more && !*more;
    if (is_whole) {
      keeper_.trust(point_.index);
    }
    environment_.run_on_loop([this, more = std::move(more)] { took(more); });
    if (is_whole) {
      purge(retain);  // Purging may be slow, so it comes after reporting the snapshot to the loop.
    }
  });
}

void Snapshotter::abandon() {
  if (!is_running() || is_abandoned_) {
    return;
  }
  environment_.exclusively([this] { node_.abandon_snapshot(); });
  walking_ = false;
  is_abandoned_ = true;
  if (!job_under_way_) {
    drop();
  }
}

void Snapshotter::drop() {
  // Destroy the writer on the worker thread, because its destructor deletes the file and could block the loop.
  environment_.run_on(DiskThread::snapshots, [writer = std::move(writer_)] {});
  walking_ = false;
  is_abandoned_ = false;
}

void Snapshotter::installed(Index index) {
  newest_ = index;
  setback_.reset();
  newest_time_ = environment_.wall_time();
  ++purges_;
  environment_.run_on(DiskThread::snapshots, [this, index, retain = kept()] {
    keeper_.begin_anew(index);
    keeper_.trust(index);
    purge(retain);
  });
}

void Snapshotter::distrust(Index index) {
  environment_.run_on(DiskThread::snapshots, [this, index] { keeper_.distrust(index); });
}

void Snapshotter::discard(Index index) {
  ensure(index < newest_, "a snapshot is discarded only if a newer one exists");
  ++purges_;
  environment_.run_on(DiskThread::snapshots, [this, index, retain = kept()] {
    (void)keeper_.discard(index);  // If this fails, the scrubber's next pass finds the file again.
    purge(retain);
  });
}

void Snapshotter::make_room() {
  constexpr std::size_t usual = 2;
  const std::size_t enough = wanted_ > usual ? usual : 1;
  wanted_ = std::min(wanted_, usual);
  ++purges_;
  environment_.run_on(DiskThread::snapshots, [this, enough] { purge(enough); });
}

void Snapshotter::took(const Result<bool>& more) {
  job_under_way_ = false;
  ++jobs_done_;
  purges_ += more && !*more ? 1 : 0;  // The worker starts a purge after each complete snapshot.
  if (!more && is_final(more.error())) {
    failed_ = more.error();
  }
  if (is_abandoned_) {
    drop();
    return;
  }
  if (!more) {
    give_up(more.error());
    return;
  }
  if (*more) {
    return;
  }
  writer_.reset();
  newest_ = point_.index;
  newest_time_ = environment_.wall_time();
  wait_ms_ = 0;
  setback_.reset();
  ++stats_.taken;
  const std::int64_t took_us = elapsed_us(began_, environment_.now());
  stats_.took_us.record(static_cast<std::uint64_t>(took_us));
  node_.snapshot_durable(point_);
  options_.logger.info(
      fmt::format("snapshot at index {0} is on disk, after {1} ms [Snapshotting: Snapshot taken in {1} ms]",
                  raw(point_.index), took_us / 1000));
}

void Snapshotter::give_up(const Error& error) {
  const std::int64_t longest = error.code == ErrorCode::no_space ? wait_full_ms_max : wait_ms_max;
  wait_ms_ = node_.snapshots().log_exceeds_memory() ? wait_ms_min : std::clamp(2 * wait_ms_, wait_ms_min, longest);
  not_before_ = after_ms(environment_.now(), wait_ms_);
  abandon();  // The snapshot is retried after the backoff.
  ++stats_.failed;
  setback_ = error;
  if (error.code == ErrorCode::no_space) {
    make_room();
  }
  options_.logger.warning(fmt::format("snapshot failed; retrying in {} s: {}", wait_ms_ / 1000, error.message));
}

// Client writes are blocked while the snapshot's queue is full, or while the log has reached its memory limit. If the
// snapshot's disk stalls in that state, abandon the snapshot so that writes can continue (F-308).
void Snapshotter::give_up_if_stalled(MonoTime now) {
  const bool holds_up = is_full() || node_.snapshots().log_exceeds_memory();
  if (job_under_way_ && holds_up && elapsed_us(job_began_, now) > stall_us) {
    give_up(Error{.code = ErrorCode::busy,
                  .message = fmt::format("writing to {} has stalled for {} s and is blocking changes",
                                         directory_.snapshot_directory(), stall_us / 1'000'000)});
  }
}

std::optional<Index> Snapshotter::take_release() {
  return std::exchange(release_, std::nullopt);
}

}  // namespace quorate::host
