#include "replicated_log/raft/extensions/repair_source.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

void RepairSource::on_request(NodeId from, const RepairRequest& request) {
  ensure(request.term <= state_->term(), "a newer term is adopted before its message is handled");
  if (state_->role() == Role::leader || is_reading_for(from)) {
    return;
  }
  const Log& log = state_->log;
  const Limits& limits = state_->limits();
  if (request.snapshot) {
    reading_for_.push_back(from);
    disk_->read_snapshot(SnapshotRead{.peer = from, .id = request.snapshot, .offset = request.offset});
  } else if (request.after.index < log.start().index) {
    reading_for_.push_back(from);
    disk_->read_log(LogRead{
        .peer = from, .bound = request.after, .up_to = log.start().index, .bytes_max = limits.message_bytes_max});
  } else if (log.holds(request.after)) {
    send_entries(from, request.after,
                 log.range_within(next(request.after.index), limits.message_entries_max, limits.message_bytes_max));
  }
}

bool RepairSource::is_reading_for(NodeId peer) const {
  ensure(reading_for_.empty() || state_->role() != Role::leader, "a leader does not answer repair requests (R-126)");
  return std::ranges::find(reading_for_, peer) != reading_for_.end();
}

void RepairSource::on_log_read(NodeId peer, LogId before, const Entries& entries) {
  end_read(peer);
  send_entries(peer, before, entries.slice(0, count_for_message(entries, state_->limits())));
}

// The log on disk no longer has those entries, so the peer gets the newest snapshot.
void RepairSource::on_log_unavailable(NodeId peer) {
  ensure(is_reading_for(peer), "the peer is waiting for this read");
  disk_->read_snapshot(SnapshotRead{.peer = peer, .id = std::nullopt, .offset = 0});
}

void RepairSource::on_chunk_read(NodeId peer, SnapshotChunk chunk) {
  ensure(chunk.offset + chunk.bytes.size() <= chunk.total, "a chunk lies inside the snapshot");
  end_read(peer);
  chunk.term = state_->term();
  chunk.id.sender_term = state_->term();
  outbox_->send(peer, RepairChunk{std::move(chunk)});
}

void RepairSource::end_read(NodeId peer) {
  const std::size_t ended = std::erase(reading_for_, peer);
  ensure(ended == 1, "one read at a time is in progress for a peer");
}

void RepairSource::send_entries(NodeId to, LogId before, Entries entries) {
  ensure(entries.empty() || entries.front().index == next(before.index),
         "the entries start after prevLogIndex (R-301)");
  AppendRequest part{
      .term = state_->term(), .previous = before, .commit = state_->commit, .entries = std::move(entries)};
  outbox_->send(to, RepairEntries{.part = std::move(part), .last = state_->log.last()});
}

}  // namespace quorate::raft
