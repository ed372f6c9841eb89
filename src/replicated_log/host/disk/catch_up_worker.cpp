#include "replicated_log/host/disk/catch_up_worker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "replicated_log/storage/disk_error.hpp"

namespace quorate::host {

namespace {

// A lagging follower gets the log in chunks, one every one or two loop iterations. It has to catch up faster than the
// cluster writes, even if iterations are slow. So a chunk's size grows with the time since the previous chunk.
constexpr std::size_t log_part_bytes_min = 4U << 20;
constexpr std::size_t log_part_bytes_max = 16U << 20;
// The target catch-up rate in bytes per microsecond. It is higher than any cluster's write rate.
constexpr std::size_t log_bytes_a_us = 200;
constexpr std::size_t log_part_entries = 65536;

constexpr std::int64_t refusal_ms_min = 1000;
constexpr std::int64_t refusal_ms_max = 60'000;
constexpr std::int64_t refusal_for_space_ms_max = 5'000;

// Whether the server may keep running after this error. It may not after an I/O error, which leaves the disk's state
// unknown.
bool leaves_disk_sound(const Error& error) {
  return error.code != ErrorCode::io;
}

}  // namespace

CatchUpWorker::CatchUpWorker(const StorageOptions& options, StorageParts parts, DiskEnvironment& environment)
    : options_(options),
      parts_(parts),
      environment_(environment),
      sender_(parts.directory),
      receiver_(parts.directory) {}

void CatchUpWorker::obey(node::Output& output) {
  for (const raft::LogRead& wanted : output.log_reads) {
    read_log(wanted);
  }
  for (const raft::SnapshotRead& wanted : output.snapshot_reads) {
    read_snapshot(wanted);
  }
  for (raft::SnapshotWrite& part : output.snapshot_writes) {
    write_snapshot(std::move(part));
  }
  if (output.snapshot_install) {
    verify(*output.snapshot_install);
  }
}

// Cleans up after transfers that have ended. An open snapshot file takes disk space even after its removal, and so does
// a partly received snapshot.
void CatchUpWorker::tick(MonoTime now) {
  now_ = now;
  if (is_refusal_due()) {
    parts_.node.mutable_core().snapshot_failed(refusal_->id);
    refusal_.reset();
  }
  const bool is_wanted = std::ranges::any_of(parts_.node.core().peers(), [](const raft::Progress& peer) {
    return peer.state() == raft::ProgressState::snapshot;
  });
  if (is_sending_ && !is_wanted && !std::exchange(has_read_lately_, false)) {
    is_sending_ = false;
    environment_.run_on(DiskThread::catch_up, [this] { sender_.close(); });
  }
  if (is_receiving_ && !parts_.node.core().is_receiving_snapshot()) {
    is_receiving_ = false;
    environment_.run_on(DiskThread::catch_up, [this] { receiver_.discard(); });
  }
}

void CatchUpWorker::read_log(const raft::LogRead& wanted) {
  const MonoTime now = environment_.now();
  const std::int64_t since_us = elapsed_us(std::exchange(log_asked_[wanted.peer], now), now);
  const std::size_t part_bytes =
      std::clamp(log_bytes_a_us * static_cast<std::size_t>(since_us), log_part_bytes_min, log_part_bytes_max);
  const storage::ReadLimits limits{.bytes_max = std::min(wanted.bytes_max, part_bytes),
                                   .entries_max = log_part_entries};
  std::optional<storage::Wal::Read> read = parts_.wal.take_read(wanted.bound, wanted.up_to, limits);
  if (!read) {
    parts_.node.mutable_core().log_unavailable(wanted.peer);
    return;
  }
  environment_.run_on(DiskThread::catch_up, [this, peer = wanted.peer, read = std::move(*read)]() mutable {
    Result<void> done = read.run();
    environment_.run_on_loop([this, peer, read = std::move(read), done = std::move(done)]() mutable {
      if (done) {
        parts_.node.mutable_core().log_read(peer, read.before(), read.take_entries());
      } else {
        options_.logger.error(fmt::format("cannot read the log for server {}, so it gets a snapshot instead: {}",
                                          raw(peer), done.error().message));
        unreadable_ = parts_.node.applied();
        parts_.node.mutable_core().log_unavailable(peer);
      }
      parts_.wal.finish(std::move(read));
    });
  });
}

void CatchUpWorker::read_snapshot(const raft::SnapshotRead& wanted) {
  is_sending_ = true;
  has_read_lately_ = parts_.node.core().role() != raft::Role::leader;
  snapshots_sent_ += wanted.id ? 0U : 1U;
  environment_.run_on(DiskThread::catch_up, [this, wanted] {
    auto part = sender_.read(wanted, options_.snapshot_part_bytes);
    environment_.run_on_loop([this, peer = wanted.peer, part = std::move(part)]() mutable {
      if (part && *part) {
        parts_.node.mutable_core().snapshot_chunk(peer, std::move(**part));
        return;
      }
      if (!wants_snapshot()) {
        options_.logger.error(fmt::format("cannot read the snapshot for server {}, so a new one is taken: {}",
                                          raw(peer), part ? "no snapshot exists" : part.error().message));
        unreadable_ = parts_.node.applied();
      }
      parts_.node.mutable_core().snapshot_unavailable(peer);
    });
  });
}

void CatchUpWorker::write_snapshot(raft::SnapshotWrite&& part) {
  if (refusal_ && refusal_->id == part.id && part.offset > 0) {
    return;  // Ignore chunks that were already in flight when an earlier chunk of this snapshot failed.
  }
  refusal_.reset();  // The core has started a new transfer.
  environment_.run_on(DiskThread::catch_up, [this, part = std::move(part)] {
    Result<std::uint64_t> stored = receiver_.write(part);
    environment_.run_on_loop([this, id = part.id, is_first = part.offset == 0, stored = std::move(stored)] {
      const bool was_receiving = std::exchange(is_receiving_, stored.has_value());
      // A failed chunk discards its transfer, so the chunks queued behind it have nothing to follow. Their errors must
      // not refuse the next transfer, which may have begun by now if the disk is slow.
      const bool is_left_over = !stored && stored.error().code == ErrorCode::invalid && !is_first && !was_receiving;
      if (!is_left_over) {
        wrote(id, stored);
      }
    });
  });
}

void CatchUpWorker::wrote(const raft::SnapshotId& id, const Result<std::uint64_t>& stored) {
  if (stored) {
    parts_.node.mutable_core().snapshot_stored(id, *stored);
  } else if (stored.error().code == ErrorCode::invalid || storage::is_environmental(stored.error())) {
    // A transfer that is already being refused keeps its delay.
    if (!refusal_ || refusal_->id != id) {
      put_off(id, stored.error(), false);
    }
  } else {
    failed_ = stored.error();
  }
}

// Refuses a snapshot after a backoff delay, whereupon the leader resends it. `has_come` means that the whole snapshot
// arrived, but could not be installed because the log's disk is full. If the snapshot disk is full instead, the delay
// is shorter, because such a transfer fails at its first chunk and is cheap to retry.
void CatchUpWorker::put_off(const raft::SnapshotId& id, const Error& error, bool has_come) {
  environment_.on_snapshot_refused(error);
  refusal_ms_ = std::clamp(2 * refusal_ms_, refusal_ms_min, refusal_ms_max);
  const std::int64_t for_space_ms = std::min(refusal_ms_, refusal_for_space_ms_max);
  const std::int64_t wait_ms = error.code == ErrorCode::no_space && !has_come ? for_space_ms : refusal_ms_;
  refusal_ = Refusal{
      .id = id, .due = after_ms(now_, wait_ms), .due_with_space = after_ms(now_, has_come ? for_space_ms : wait_ms)};
  options_.logger.warning(fmt::format("cannot accept the leader's snapshot at index {}; retrying in {} s: {}",
                                      raw(id.point.index), wait_ms / 1000, error.message));
  if (error.code == ErrorCode::no_space) {
    parts_.snapshotter.make_room();
  }
}

bool CatchUpWorker::is_refusal_due() const {
  return refusal_ &&
         (now_ >= refusal_->due || (now_ >= refusal_->due_with_space && parts_.log.space() == node::DiskSpace::enough));
}

// Refuses a snapshot that arrived completely but failed verification. The refusal is not delayed, because this server
// ignores other messages while it waits to install a snapshot.
void CatchUpWorker::give_up(const raft::SnapshotId& id, const Error& error) {
  environment_.on_snapshot_refused(error);
  options_.logger.warning(fmt::format("cannot accept the leader's snapshot at index {}; the leader will resend it: {}",
                                      raw(id.point.index), error.message));
  parts_.node.mutable_core().snapshot_failed(id);
}

void CatchUpWorker::verify(const raft::SnapshotId& id) {
  parts_.snapshotter.store_lineage(id.point);
  options_.logger.info(
      fmt::format("resyncing from the leader: received the snapshot at index {}, verifying it", raw(id.point.index)));
  environment_.run_on(DiskThread::catch_up, [this, id, state = parts_.node.application().load()]() mutable {
    Result<Arrival> arrival = check(id, std::move(state));
    environment_.run_on_loop([this, id, arrival = std::move(arrival)]() mutable {
      if (arrival) {
        install(std::move(*arrival));
      } else if (leaves_disk_sound(arrival.error())) {
        give_up(id, arrival.error());
      } else {
        failed_ = arrival.error();
      }
    });
  });
}

Result<CatchUpWorker::Arrival> CatchUpWorker::check(const raft::SnapshotId& id,
                                                    std::unique_ptr<node::DetachedState> state) {
  Arrival arrival{.id = id, .header = {}, .state = std::move(state), .staged = {}};
  formats::SnapshotSink sink = arrival.state->sink();
  sink.block = [this, load = std::move(sink.block)](ByteView block) {
    return is_stopping_ ? failure(ErrorCode::refused, "this server is stopping") : load(block);
  };
  // Verify without helper threads, because the running server needs the other cores.
  Result<formats::SnapshotHeader> header = receiver_.verify(id, sink, {});
  if (!header) {
    return std::unexpected(header.error());
  }
  arrival.header = std::move(*header);
  arrival.staged = receiver_.take_staged();
  return arrival;
}

void CatchUpWorker::install(Arrival&& arrival) {
  const raft::LogId point = arrival.id.point;
  std::string staged = std::move(arrival.staged);
  parts_.log.install(std::move(staged), point, [this, arrival = std::move(arrival)](const Result<void>& done) mutable {
    if (!done) {
      // The log's disk may stay full for a long time. Remove the file and delay the refusal, so that the leader does
      // not keep resending the whole snapshot. The state is destroyed on the worker thread too.
      environment_.run_on(DiskThread::catch_up, [this, unused = std::move(arrival.state)] { receiver_.take_back(); });
      put_off(arrival.id, done.error(), true);
      return;
    }
    const Index index = arrival.id.point.index;
    refusal_ms_ = 0;
    parts_.snapshotter.abandon();
    if (!arrival.state->keeps_state()) {
      must_reload_ = true;
      options_.logger.info(fmt::format(
          "restarting to load the snapshot at index {}, because the memory does not hold two trees", raw(index)));
      return;
    }
    environment_.exclusively([&] {
      parts_.node.install(arrival.id, arrival.header, *arrival.state);
      environment_.on_snapshot_installed(arrival.id.point);
    });
    parts_.snapshotter.installed(index);
    options_.logger.info(fmt::format("the snapshot at index {} is installed; clients can reconnect", raw(index)));
    // Destroy the old state on the worker thread, because that takes long if it is large.
    environment_.run_on(DiskThread::catch_up, [former = std::move(arrival.state)] {});
  });
}

}  // namespace quorate::host
