#include "replicated_log/raft/extensions/catch_up.hpp"

#include "support/base/ensure.hpp"

namespace quorate::raft {
namespace {

constexpr unsigned slow_rounds_max = 10;  // As the dissertation suggests.
// After this many restarts of a snapshot transfer, received chunks no longer count as progress.
constexpr unsigned snapshot_restarts_max = 8;

}  // namespace

// The rounds continue after the learner is ready, because it may fall behind again while another learner catches up.
std::optional<std::string_view> CatchUp::update(const State& state) {
  const Progress* peer = state.find_peer(id);
  ensure(peer != nullptr, "a learner that catches up is a member");
  if (goal == Index{}) {
    goal = state.log.last().index;
    began = state.now;
    moved = state.now;
  }
  note_progress(*peer, state.now);
  const bool is_quick = elapsed_us(began, state.now) < state.timing().election_us;
  if (peer->match() >= goal) {
    is_done = is_quick;
    // A slow round that is clearly shorter than the earlier ones is not counted, because the learner is working off a
    // large backlog and will catch up.
    const std::int64_t took_us = elapsed_us(began, state.now);
    if (is_quick) {
      slow_rounds = 0;
      shortest_us = 0;
    } else if (took_us < shortest_us - (shortest_us / 16)) {
      shortest_us = took_us;
    } else {
      ++slow_rounds;
      shortest_us = shortest_us == 0 ? took_us : shortest_us;
    }
    began = state.now;
    goal = state.log.last().index;
  } else if (!is_quick) {
    is_done = false;
  }
  // A learner is not idle while its snapshot is queued behind others, or while it installs one.
  const std::optional<SnapshotTransfer>& snapshot = peer->snapshot;
  const bool is_installing = snapshot && snapshot->is_complete() && restarts <= snapshot_restarts_max;
  const bool is_queued = snapshot && !snapshot->has_begun;
  if (is_ready(state) || ((is_installing || is_queued) && state.is_responsive(*peer))) {
    moved = state.now;
  }
  if (slow_rounds >= slow_rounds_max) {
    return "a new server does not keep up with the writes";
  }
  if (elapsed_us(moved, state.now) > state.timing().catch_up_us) {
    return "a new server does not answer";
  }
  return std::nullopt;
}

// A learner that crashes again and again receives the same bytes each time, which must not count as progress for ever.
void CatchUp::note_progress(const Progress& peer, MonoTime now) {
  ensure(peer.id() == id, "the Progress belongs to this learner");
  const std::uint64_t received = peer.snapshot ? peer.snapshot->offset : 0;
  if (peer.match() > match) {
    match = peer.match();
    restarts = 0;
    moved = now;
  } else if (received < offset) {
    ++restarts;
  } else if (received > offset && restarts <= snapshot_restarts_max) {
    moved = now;
  }
  offset = received;
}

// The last comparison excludes a learner that has just restarted, because the leader resets a peer's matchIndex when
// the peer's process ends.
bool CatchUp::is_ready(const State& state) const {
  const Progress* peer = state.find_peer(id);
  ensure(peer != nullptr, "a learner that catches up is a member");
  return is_done && state.is_responsive(*peer) && peer->match() >= match;
}

}  // namespace quorate::raft
