// The primitive changes: each keeps the index, the sibling lists, the counters, the digest, the undo log and a running
// snapshot in step, so that operations above it cannot forget one of them.

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

namespace {

// Counters wrap as Java's do (protocol 4.2, 4.4).
std::int32_t wrapped(std::int64_t value) {
  return static_cast<std::int32_t>(static_cast<std::uint32_t>(static_cast<std::uint64_t>(value)));
}

const Extra no_extra{};

[[gnu::noinline]] bool is_first_mention(boost::unordered_flat_set<SlotNumber>& mentioned, SlotNumber slot) {
  return mentioned.insert(slot).second;
}

}  // namespace

std::int32_t next_version(std::int32_t version) {
  const std::int32_t next = wrapped(std::int64_t{version} + 1);
  return next == -1 ? 0 : next;
}

// S-253: a sequential create at the end of 31 bits widens the counter, and it then stays wide. Other creates let a
// narrow counter turn negative, so that a znode without sequential children can still be exported to ZooKeeper. They
// widen it only where it would come back to 0.
std::int64_t TreeState::counter_after_create(std::int64_t counter, bool is_sequential) const {
  if (counter >= 0 && counter < INT32_MAX) [[likely]] {
    return counter + 1;
  }
  const auto creates = static_cast<std::int64_t>(creates_of(counter) + 1);
  const bool widens = widens_counters && (is_sequential || counter > INT32_MAX || counter == -1);
  return widens || switches.has_wide_counters ? creates : wrapped(creates);
}

Stat TreeState::stat_of(SlotNumber slot) const {
  const Znode& znode = znodes.at(slot);
  const Extra* extra = znodes.find_extra(slot);
  Stat stat{.czxid = znode.czxid,
            .mzxid = znode.mzxid,
            .ctime = znode.ctime,
            .mtime = znode.mtime,
            .version = znode.version,
            .data_length = znodes.data_length(slot),
            .pzxid = znode.czxid};
  if (extra != nullptr) {
    stat.cversion = wrapped(std::int64_t{2} * wrapped(extra->create_counter) - extra->child_count);
    stat.aversion = extra->aversion;
    stat.ephemeral_owner = is_ephemeral(extra->owner) ? extra->owner : 0;
    stat.num_children = static_cast<std::int32_t>(extra->child_count);
    stat.pzxid = extra->pzxid;
  }
  return stat;
}

ZnodeState TreeState::state_of(SlotNumber slot) const {
  const Znode& znode = znodes.at(slot);
  ZnodeState state{.data = znodes.data(slot),
                   .acl = znode.acl == open_acl ? AclView() : acls.entries(znode.acl),
                   .czxid = znode.czxid,
                   .mzxid = znode.mzxid,
                   .ctime = znode.ctime,
                   .mtime = znode.mtime,
                   .version = znode.version};
  const Extra* extra = znodes.find_extra(slot);
  if (extra == nullptr) {
    return state;
  }
  state.aversion = extra->aversion;
  state.counter = shown_counter(*extra);
  if (extra->owner == container_owner) {
    state.kind = ZnodeKind::container;
  } else if (extra->owner != 0) {
    state.kind = is_ephemeral(extra->owner) ? ZnodeKind::ephemeral : ZnodeKind::ttl;
    state.owner_or_ttl = state.kind == ZnodeKind::ttl ? extra->owner & ttl_bits : extra->owner;
  }
  return state;
}

std::int64_t TreeState::owner_of(SlotNumber slot) const {
  const Extra* extra = znodes.find_extra(slot);
  return extra == nullptr ? 0 : extra->owner;
}

std::uint32_t TreeState::child_count(SlotNumber slot) const {
  const Extra* extra = znodes.find_extra(slot);
  return extra == nullptr ? 0 : extra->child_count;
}

std::uint64_t TreeState::stat_term_of(SlotNumber slot, std::uint64_t key) const {
  const Znode& znode = znodes.at(slot);
  const Extra* found = znodes.find_extra(slot);
  const Extra& extra = found == nullptr ? no_extra : *found;
  return stat_term({.key = key,
                    .czxid = znode.czxid,
                    .mzxid = znode.mzxid,
                    .pzxid = found == nullptr ? znode.czxid : extra.pzxid,
                    .ctime = znode.ctime,
                    .mtime = znode.mtime,
                    .version = znode.version,
                    .aversion = extra.aversion,
                    .create_counter = extra.create_counter,
                    .owner = extra.owner,
                    .acl_hash = acls.content_hash(znode.acl)});
}

std::uint64_t TreeState::terms_of(SlotNumber slot, std::uint64_t key) const {
  return stat_term_of(slot, key) + data_term(key, znodes.data(slot));
}

// Updates the subtree totals of `parent` and all its ancestors, so that counting never needs a traversal. The lookup
// has just brought these znodes into the cache.
void TreeState::count_below(SlotNumber parent, std::int32_t znodes_more, std::int64_t bytes_more) {
  for (SlotNumber at = parent;; at = znodes.at(at).parent) {
    Extra& extra = znodes.extra(at);
    extra.descendants += static_cast<std::uint32_t>(znodes_more);
    extra.below_bytes += bytes_more;
    if (at == root) {
      return;
    }
  }
}

// All data changes go through here, so that the ancestors' byte totals stay correct.
void TreeState::exchange_data(SlotNumber slot, ByteView data) {
  const std::int64_t delta = static_cast<std::int64_t>(data.size()) - znodes.data_length(slot);
  znodes.set_data(slot, data);
  data_size += delta;
  if (delta != 0 && slot != root) {
    count_below(znodes.at(slot).parent, 0, delta);
  }
}

void TreeState::join_siblings(Extra& family, SlotNumber slot) {
  Znode& znode = znodes.at(slot);
  znode.next = no_slot;
  if (family.first_child == no_slot) {
    znode.previous = slot;
    family.first_child = slot;
    return;
  }
  Znode& first = znodes.at(family.first_child);
  znode.previous = first.previous;
  znodes.at(first.previous).next = slot;
  first.previous = slot;
}

void TreeState::leave_siblings(Extra& family, SlotNumber slot) {
  const Znode& znode = znodes.at(slot);
  if (family.first_child == slot) {
    family.first_child = znode.next;
  } else {
    Znode& before = znodes.at(znode.previous);
    ensure(before.next == slot, "sibling links are consistent");
    before.next = znode.next;
  }
  // The `previous` links are circular: the first child points to the last.
  const SlotNumber after = znode.next != no_slot ? znode.next : family.first_child;
  if (after != no_slot) {
    znodes.at(after).previous = znode.previous;
  }
}

void TreeState::link(SlotNumber slot, std::uint64_t key, SlotNumber parent) {
  Extra& family = znodes.extra(parent);
  znodes.at(slot).parent = parent;
  join_siblings(family, slot);
  family.child_count += 1;
  family.child_name_bytes += znodes.name(slot).size();
  count_below(parent, 1, znodes.data_length(slot));
  index.insert(key, slot);
  znode_count += 1;
  if (const std::int64_t owner = owner_of(slot); owner != 0) {
    enlist(slot, owner);
    if (is_ephemeral(owner)) {
      ephemerals.at(owner).path_bytes += path_length_of(slot);
    }
  }
}

void TreeState::detach(Extra& family, SlotNumber slot, std::uint64_t key) {
  ensure(slot != root && child_count(slot) == 0, "only leaves are detached");
  leave_siblings(family, slot);
  family.child_count -= 1;
  family.child_name_bytes -= znodes.name(slot).size();
  index.erase(key, slot);
  znode_count -= 1;
}

void TreeState::unlink(SlotNumber slot, std::uint64_t key) {
  const SlotNumber parent = znodes.at(slot).parent;
  detach(znodes.extra(parent), slot, key);
  count_below(parent, -1, -std::int64_t{znodes.data_length(slot)});
  if (const std::int64_t owner = owner_of(slot); owner != 0) {
    delist(slot, owner);
  }
}

void TreeState::list_push(ZnodeList& list, SlotNumber slot) {
  Extra& extra = znodes.extra(slot);
  extra.list_previous = no_slot;
  extra.list_next = list.first;
  if (list.first != no_slot) {
    znodes.extra(list.first).list_previous = slot;
  }
  list.first = slot;
  list.count += 1;
}

void TreeState::list_remove(ZnodeList& list, SlotNumber slot) {
  Extra& extra = znodes.extra(slot);
  if (extra.list_previous != no_slot) {
    znodes.extra(extra.list_previous).list_next = extra.list_next;
  } else {
    ensure(list.first == slot, "only the head of a list has no predecessor");
    list.first = extra.list_next;
  }
  if (extra.list_next != no_slot) {
    znodes.extra(extra.list_next).list_previous = extra.list_previous;
  }
  list.count -= 1;
}

[[gnu::noinline]] void TreeState::enlist(SlotNumber slot, std::int64_t owner) {
  if (!is_ephemeral(owner)) {
    list_push(expirable, slot);
  } else {
    list_push(ephemerals[owner], slot);
    ephemeral_count += 1;
  }
}

void TreeState::delist(SlotNumber slot, std::int64_t owner) {
  if (!is_ephemeral(owner)) {
    if (expire_cursor == slot) {
      expire_cursor = znodes.extra(slot).list_next;
    }
    list_remove(expirable, slot);
    return;
  }
  const auto list = ephemerals.find(owner);
  ensure(list != ephemerals.end(), "an ephemeral is in its owner's list");
  list_remove(list->second, slot);
  list->second.path_bytes -= path_length_of(slot);
  if (list->second.count == 0) {
    ephemerals.erase(list);
  }
  ephemeral_count -= 1;
}

SlotNumber TreeState::insert(const NewZnode& fresh) {
  before_change(fresh.parent.slot);
  const SlotNumber slot = znodes.allocate(fresh.name, fresh.data);
  Znode& znode = znodes.at(slot);
  znode.czxid = znode.mzxid = fresh.zxid;
  znode.ctime = znode.mtime = fresh.time;
  if (fresh.imported != nullptr) [[unlikely]] {
    // If the source's clock was ahead, its znodes must still not look newer than those that are created later.
    znode.ctime = std::min(fresh.imported->ctime, fresh.time);
    znode.mtime = std::min(fresh.imported->mtime, fresh.time);
    znode.version = fresh.imported->version;
  }
  znode.acl = fresh.acl;
  if (fresh.owner != 0) {
    znodes.extra(slot).owner = fresh.owner;
  }
  mark_new(slot);
  znode_digest -= stat_term_of(fresh.parent.slot, fresh.parent.key);
  Extra& family = znodes.extra(fresh.parent.slot);
  if (undoing) {
    undo_log.push_back({.kind = Undo::Kind::created,
                        .slot = slot,
                        .parent = fresh.parent.slot,
                        .key = fresh.key,
                        .zxid = family.pzxid,
                        .counter = family.create_counter});
  }
  znodes.set_counter(fresh.parent.slot, family, counter_after_create(family.create_counter, fresh.is_sequential));
  family.pzxid = fresh.zxid;
  link(slot, fresh.key, fresh.parent.slot);
  znode_digest += stat_term_of(fresh.parent.slot, fresh.parent.key) + terms_of(slot, fresh.key);
  data_size += static_cast<std::int64_t>(fresh.path.size() + fresh.data.size());
  return slot;
}

// This does not free the znode or release its ACL. remove_checked() does so after firing the events, or commit() in a
// multi.
void TreeState::erase(SlotNumber slot, std::uint64_t key, const Located& parent, std::string_view path, Zxid zxid) {
  before_change(slot);
  before_change(parent.slot);
  znode_digest -= terms_of(slot, key) + stat_term_of(parent.slot, parent.key);
  Extra& family = znodes.extra(parent.slot);
  if (undoing) {
    undo_log.push_back(
        {.kind = Undo::Kind::erased, .slot = slot, .parent = parent.slot, .key = key, .zxid = family.pzxid});
  }
  family.pzxid = zxid;
  unlink(slot, key);
  znode_digest += stat_term_of(parent.slot, parent.key);
  data_size -= static_cast<std::int64_t>(path.size()) + znodes.data_length(slot);
}

// A rollback needs only a znode's original data. Once the undo log is large, later values are not saved, so a multi
// that sets one large znode many times does not copy each value.
[[gnu::flatten, gnu::noinline]] void TreeState::log_data(SlotNumber slot) {
  constexpr std::size_t unchecked_bytes_max = 64U << 10;
  if (undo_texts.size() > unchecked_bytes_max && !is_first_mention(undone_data, slot)) {
    return;
  }
  const Znode& znode = znodes.at(slot);
  const ByteView old = znodes.data(slot);
  log_undo({.kind = Undo::Kind::data,
            .null_data = is_null(old),
            .slot = slot,
            .zxid = znode.mzxid,
            .mtime = znode.mtime,
            .counter = znode.version},
           old);
}

void TreeState::replace_data(const Located& located, ByteView data) {
  before_change(located.slot);
  if (undoing) {
    log_data(located.slot);
  }
  znode_digest -= data_term(located.key, znodes.data(located.slot));
  exchange_data(located.slot, data);
  znode_digest += data_term(located.key, data);
}

void TreeState::write_data(const Located& located, ByteView data, std::int32_t version, Zxid zxid, WallTime mtime) {
  replace_data(located, data);
  znode_digest -= stat_term_of(located.slot, located.key);
  Znode& znode = znodes.at(located.slot);
  znode.version = version;
  znode.mzxid = zxid;
  znode.mtime = mtime;
  znode_digest += stat_term_of(located.slot, located.key);
}

void TreeState::replace_acl(const Located& located, AclId acl) {
  before_change(located.slot);
  Znode& znode = znodes.at(located.slot);
  Extra& extra = znodes.extra(located.slot);
  if (undoing) {
    undo_log.push_back({.kind = Undo::Kind::acl, .slot = located.slot, .counter = extra.aversion, .acl = znode.acl});
  }
  znode_digest -= stat_term_of(located.slot, located.key);
  const AclId old = std::exchange(znode.acl, acl);
  extra.aversion = next_version(extra.aversion);
  znode_digest += stat_term_of(located.slot, located.key);
  if (!undoing) {
    acls.release(old);
  }
}

void TreeState::set_counter(const Located& located, std::int64_t counter) {
  before_change(located.slot);
  znode_digest -= stat_term_of(located.slot, located.key);
  Extra& extra = znodes.extra(located.slot);
  if (undoing) {
    undo_log.push_back({.kind = Undo::Kind::counter, .slot = located.slot, .counter = extra.create_counter});
  }
  znodes.set_counter(located.slot, extra, counter);
  znode_digest += stat_term_of(located.slot, located.key);
}

}  // namespace quorate::tree
