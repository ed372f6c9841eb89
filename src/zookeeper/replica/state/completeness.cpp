#include "zookeeper/replica/state/completeness.hpp"

#include <algorithm>

#include "replicated_log/node/state/streams.hpp"

namespace quorate::replica {

bool Completeness::update(const node::Node& node) {
  if (!is_due(node)) {
    return false;
  }
  is_complete_ = true;
  return true;
}

bool Completeness::has_caught_up(const node::Node& node) const {
  if (node.is_serving()) {
    return true;  // A serving node has applied everything that was committed before it started.
  }
  // After damage, the stored commit index is unreliable, and this server may have served any entry of the log before.
  // So the whole repaired log must be applied.
  const Index needed = had_loss_ ? node.core().log().last().index : committed_at_start_;
  const bool has_entries = !node.core().repair().is_active() && node.applied() >= needed;
  return has_entries && was_admitted(node.state().configuration());
}

// Whether the configuration entry that admitted this data directory has been applied. That entry was written after the
// directory was created. So once it is applied, the tree includes everything that this server served from a previous
// directory.
bool Completeness::was_admitted(const raft::Configuration& applied) const {
  const auto is_self = [this](const raft::RemovedMember& removed) {
    return removed.id == self_.server && removed.incarnation_high == self_.incarnation;
  };
  return node::is_of_member(applied, self_) || std::ranges::any_of(applied.removed, is_self);
}

}  // namespace quorate::replica
