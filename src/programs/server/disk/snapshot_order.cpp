#include "programs/server/disk/snapshot_order.hpp"

#include <utility>

#include "replicated_log/storage/snapshot/install.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t order_barrier_ms = 5000;  // Long enough for an election.
constexpr std::int64_t order_retry_ms = 100;

}  // namespace

SnapshotOrder::SnapshotOrder(const replica::Replica& replica, const host::Snapshotter& snapshotter,
                             const storage::DataDirectory& directory, AskBarrier ask_barrier)
    : replica_(replica), snapshotter_(snapshotter), directory_(directory), ask_barrier_(std::move(ask_barrier)) {}

void SnapshotOrder::place(Done done, std::function<void()> on_progress, MonoTime now) {
  if (done_) {
    done(failure(ErrorCode::busy, "another snapshot request is in progress"));
    return;
  }
  done_ = std::move(done);
  on_progress_ = std::move(on_progress);
  wanted_.reset();
  failures_before_ = snapshotter_.stats().failed;
  is_barrier_refused_ = false;
  barrier_asked_ = now;
  barrier_deadline_ = after_ms(now, order_barrier_ms);
  ask_barrier_(++barrier_);
}

void SnapshotOrder::end_barrier(std::uint64_t id, bool has_passed) {
  if (id == barrier_) {
    is_barrier_refused_ = !has_passed;
    wanted_ = has_passed ? std::optional(replica_.applied()) : std::nullopt;
  }
}

bool SnapshotOrder::step(MonoTime now) {
  if (!done_) {
    return false;
  }
  if (std::exchange(progress_, snapshotter_.progress()) != snapshotter_.progress()) {
    on_progress_();
  }
  const Index newest = snapshotter_.newest();
  if (!wanted_ && now >= barrier_deadline_) {
    finish(failure(ErrorCode::refused, "this server has no leader, or has not caught up with it"));
  } else if (!wanted_ && is_barrier_refused_ && now >= after_ms(barrier_asked_, order_retry_ms)) {
    is_barrier_refused_ = false;
    barrier_asked_ = now;
    ask_barrier_(++barrier_);
  } else if (wanted_ && newest >= *wanted_) {
    finish(OrderedSnapshot{.path = storage::snapshot_path(directory_, newest), .zxid = replica_.zxid_of(newest)});
  } else if (snapshotter_.stats().failed > failures_before_) {
    finish(failure(ErrorCode::io, "the snapshot could not be written; see the server's log"));
  }
  return done_ && wanted_;
}

void SnapshotOrder::finish(Result<OrderedSnapshot> outcome) {
  on_progress_ = nullptr;
  std::exchange(done_, nullptr)(std::move(outcome));
}

}  // namespace quorate::server
