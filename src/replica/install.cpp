// A peer's snapshot in place of the whole state.

#include <utility>

#include "base/ensure.hpp"
#include "replica/replica_state.hpp"

namespace quorate::replica {

// The tree stays where it is for the fronts that read it, with their watches on it.
tree::Tree Replica::State::replace_tree(tree::Tree&& replacement) {
  for (const Attached& front : fronts) {
    tree.detach(*front.watches);
  }
  tree::Tree replaced = std::exchange(tree, std::move(replacement));
  for (const Attached& front : fronts) {
    tree.attach(*front.watches);
  }
  return replaced;
}

// Those that the snapshot includes are done, with an outcome that is not known here. The later ones go on: their
// clients are gone, but their numbers are needed (design chapter 6).
void Replica::State::settle_own_writes() {
  const std::uint64_t next = streams.next(own.id());
  while (own.first_unresolved() < next) {
    resolve_own();
  }
}

tree::Tree Replica::install(const raft::SnapshotId& id, const wire::SnapshotHeader& header, tree::Tree tree) {
  State& state = *state_;
  ensure(id.point == header.point, "what is installed is what was asked for (R-605)");
  ensure(header.point.index > state.applied.index, "a snapshot never takes back what is applied (R-607)");
  ensure(!state.tree.snapshot_running(), "a snapshot of the old state is abandoned before that goes");
  tree::Tree replaced = state.replace_tree(std::move(tree));
  state.zxid_base = header.zxid_base;
  state.cluster_high = header.cluster_high;
  state.cluster_low = header.cluster_low;
  state.configuration = header.configuration;
  state.forget_returned();
  state.note_voters();
  state.configuration_entry = header.configuration_entry;
  state.levels.raise(header.feature_level);
  state.pending_change = header.pending_change;
  state.change_caller.reset();
  state.change_leaving.clear();
  state.streams = StreamTable(header.streams);
  state.applied = header.point;
  state.settle_own_writes();
  state.entries_since_snapshot = 0;
  state.bytes_since_snapshot = 0;
  state.bytes_before_snapshot = 0;
  state.snapshot_under_way = false;
  state.snapshot_failed = false;
  state.watch_sessions();
  state.post_to_all(MailItem{.kind = MailItem::Kind::state_replaced});
  state.pump.snapshot_installed(id, header.configuration, state.tree.last_time());
  state.core.set_leases(state.tree.switches().leases);
  return replaced;
}

}  // namespace quorate::replica
