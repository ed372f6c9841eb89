#include "replicated_log/raft/extensions/incoming_snapshot.hpp"

#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

// A chunk of an older snapshot is usually just delayed. But the leader may also have lost its newer snapshot, so the
// older snapshot is accepted once no chunk of the newer one has arrived for an election timeout.
bool IncomingSnapshot::supersedes(const SnapshotId& other) const {
  ensure(id_ || !is_installing_, "a snapshot that is being installed has an id");
  const bool is_delayed = id_ && other < *id_ && elapsed_us(heard_, state_->now) < state_->timing().election_us;
  return is_delayed || is_installing_;
}

void IncomingSnapshot::add(SnapshotChunk& chunk) {
  ensure(!is_installing_, "nothing is added to a snapshot that is being installed (R-605)");
  if (id_ != chunk.id) {
    clear();
    id_ = chunk.id;
    total_ = chunk.total;
  }
  heard_ = state_->now;
  const bool is_next = chunk.offset == (writing_.empty() ? stored_ : writing_.back());
  const bool has_room = writing_.size() < state_->limits().snapshot_parts_max;
  if (is_next && has_room && chunk.total == total_ && chunk.bytes.size() > 0) {
    writing_.push_back(chunk.offset + chunk.bytes.size());
    writes_.push_back(
        SnapshotWrite{.id = chunk.id, .offset = chunk.offset, .total = chunk.total, .bytes = std::move(chunk.bytes)});
  } else if (writing_.empty()) {
    reply(false);  // Report the expected offset. If a write were in progress, on_stored() would do that.
  }
}

bool IncomingSnapshot::on_stored(const SnapshotId& id, std::uint64_t offset) {
  if (id_ != id || writing_.empty() || writing_.front() != offset) {
    return false;
  }
  ensure(offset > stored_ && offset <= total_, "a stored chunk advances the offset within the snapshot");
  stored_ = offset;
  writing_.erase(writing_.begin());
  reply(false);
  return true;
}

void IncomingSnapshot::on_failed(const SnapshotId& id) {
  if (id_ == id) {
    reply(true);
    clear();
  }
}

void IncomingSnapshot::reply(bool is_refused) {
  ensure(id_ && stored_ <= total_, "a reply is sent only while a snapshot is being received");
  const Follower* const follower = state_->as_follower();
  if (follower != nullptr && follower->leader != NodeId{}) {
    outbox_->send(follower->leader,
                  SnapshotReply{.term = state_->term(), .id = *id_, .offset = stored_, .is_refused = is_refused});
  }
}

void IncomingSnapshot::begin_install() {
  ensure(is_complete(), "only a complete snapshot is installed");
  ensure(id_->point.index > state_->commit, "an installed snapshot is ahead of the commit index (R-607)");
  is_installing_ = true;
  install_ = id_;
}

void IncomingSnapshot::end_install() {
  ensure(is_installing_, "the host installs only the snapshot that the core requested");
  clear();
}

void IncomingSnapshot::discard() {
  if (!is_installing_) {
    clear();
  }
}

void IncomingSnapshot::clear() {
  id_.reset();
  total_ = 0;
  stored_ = 0;
  writing_.clear();
  is_installing_ = false;
}

void IncomingSnapshot::take_requests(Output& into) {
  ensure(into.snapshot_writes.empty(), "the output starts empty");
  into.snapshot_writes.swap(writes_);
  into.snapshot_install = std::exchange(install_, std::nullopt);
}

}  // namespace quorate::raft
