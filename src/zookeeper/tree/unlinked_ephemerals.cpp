#include "zookeeper/tree/unlinked_ephemerals.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "support/base/generic/collect.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

UnlinkedEphemerals::UnlinkedEphemerals(TreeState& state, DoomedEphemerals doomed, SessionId owner, Zxid zxid)
    : doomed_(std::move(doomed)), owner_(owner) {
  for (std::size_t place = 0; place < doomed_.items().size();) {
    place = unlink_siblings(state, place, zxid);
  }
  state.ephemerals.erase(raw(owner));
  state.ephemeral_count -= doomed_.items().size();
}

// Unlinks consecutive items that share a parent, starting at `first`, and returns the index after them. The parent's
// digest term, the ancestors' totals and the quota are updated once for the whole group.
std::size_t UnlinkedEphemerals::unlink_siblings(TreeState& state, std::size_t first, Zxid zxid) {
  const std::span<const DoomedEphemerals::Item> items = doomed_.items();
  const Located parent = items[first].parent;
  const auto has_own_quota = [&](std::size_t place) { return state.quota_roots.contains(items[place].key); };
  state.before_change(parent.slot);
  state.znode_digest -= state.stat_term_of(parent.slot, parent.key);
  Extra& family = state.znodes.extra(parent.slot);
  family.pzxid = zxid;
  const AclId parent_acl = state.znodes.at(parent.slot).acl;
  std::int64_t data_bytes = 0;
  std::size_t end = first;
  do {
    doomed_.prefetch_beyond(state, end);
    const DoomedEphemerals::Item& item = items[end++];
    state.before_change(item.slot);
    state.detach(family, item.slot, item.key);
    data_bytes += state.znodes.data_length(item.slot);
    state.data_size -= std::int64_t{item.path_bytes} + state.znodes.data_length(item.slot);
    state.announce(EventType::deleted, doomed_.path(item), state.znodes.at(item.slot).acl, parent_acl, zxid);
  } while (end < items.size() && items[end].parent.slot == parent.slot && !has_own_quota(first) && !has_own_quota(end));
  state.count_below(parent.slot, -static_cast<std::int32_t>(end - first), -data_bytes);
  state.znode_digest += state.stat_term_of(parent.slot, parent.key);
  state.quota_changed(doomed_.path(items[first]), -static_cast<std::int64_t>(end - first), -data_bytes);
  return end;
}

bool UnlinkedEphemerals::reclaim(TreeState& state, std::size_t znodes, ChangeSink* changes) {
  const std::span<const DoomedEphemerals::Item> items = doomed_.items();
  const auto is_later = [&](const Run& a, const Run& b) { return doomed_.precedes(items[b.next], items[a.next]); };
  if (sorted_ < items.size()) {
    const Run run{.next = sorted_, .end = sorted_ + std::min(znodes, items.size() - sorted_)};
    state.znode_digest -= terms_between(state, run.next, run.end);
    doomed_.sort(run.next, run.end);
    sorted_ = run.end;
    runs_.push_back(run);
    std::ranges::push_heap(runs_, is_later);
    return false;
  }
  for (; znodes > 0 && !runs_.empty(); --znodes) {
    std::ranges::pop_heap(runs_, is_later);
    Run& run = runs_.back();
    release(state, items[run.next], changes);
    if (++run.next == run.end) {
      runs_.pop_back();
    } else {
      state.znodes.prefetch(items[run.next].slot);
      std::ranges::push_heap(runs_, is_later);
    }
  }
  return runs_.empty();
}

void UnlinkedEphemerals::release(TreeState& state, const DoomedEphemerals::Item& item, ChangeSink* changes) const {
  if (changes != nullptr) {
    ZnodeChange change{.type = ChangeType::deleted, .path = doomed_.path(item), .znode = state.state_of(item.slot)};
    // With the session gone, an imported owner may look like a TTL.
    change.znode.kind = ZnodeKind::ephemeral;
    change.znode.owner_or_ttl = raw(owner_);
    changes->add_deferred(change);
  }
  state.acls.release(state.znodes.at(item.slot).acl);
  state.znodes.release(item.slot);
}

std::uint64_t UnlinkedEphemerals::remaining_terms(const TreeState& state) const {
  return terms_between(state, sorted_, doomed_.items().size());
}

std::uint64_t UnlinkedEphemerals::terms_between(const TreeState& state, std::size_t first, std::size_t end) const {
  return total_of<std::uint64_t>(doomed_.items().subspan(first, end - first), [&](const DoomedEphemerals::Item& item) {
    return state.terms_of(item.slot, item.key);
  });
}

}  // namespace quorate::tree
