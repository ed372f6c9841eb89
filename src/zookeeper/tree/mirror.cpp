#include "zookeeper/tree/mirror.hpp"

#include <algorithm>
#include <expected>

#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {
namespace {

bool is_ttl_marker(std::int64_t owner) {
  return (owner & ~ttl_bits) == ttl_owner(0);
}

StoredStat stored_stat_of(const TreeState& state, SlotNumber slot) {
  const Znode& znode = state.znodes.at(slot);
  StoredStat stat{.czxid = raw(znode.czxid),
                  .mzxid = raw(znode.mzxid),
                  .ctime = raw(znode.ctime),
                  .mtime = raw(znode.mtime),
                  .version = znode.version,
                  .pzxid = raw(znode.czxid)};
  if (const Extra* extra = state.znodes.find_extra(slot)) {
    stat.cversion = static_cast<std::int32_t>(extra->create_counter);
    stat.aversion = extra->aversion;
    stat.owner = extra->owner;
    stat.pzxid = raw(extra->pzxid);
  }
  return stat;
}

// Sets everything but the owner.
void store_stat(TreeState& state, const Located& located, const StoredStat& stat) {
  state.before_change(located.slot);
  state.znode_digest -= state.stat_term_of(located.slot, located.key);
  // Most znodes have no Extra, and must not get one for its default values.
  if (state.znodes.find_extra(located.slot) != nullptr || stat.pzxid != stat.czxid || stat.cversion != 0 ||
      stat.aversion != 0) {
    Extra& extra = state.znodes.extra(located.slot);
    state.znodes.set_counter(located.slot, extra, stat.cversion);
    extra.aversion = stat.aversion;
    extra.pzxid = Zxid{stat.pzxid};
  }
  Znode& znode = state.znodes.at(located.slot);
  znode.czxid = Zxid{stat.czxid};
  znode.mzxid = Zxid{stat.mzxid};
  znode.ctime = WallTime{stat.ctime};
  znode.mtime = WallTime{stat.mtime};
  znode.version = stat.version;
  state.znode_digest += state.stat_term_of(located.slot, located.key);
}

AclId take_mirrored_acl(TreeState& state, AclView acl) {
  return acl.empty() ? state.take_acl(true) : state.acls.intern(acl);
}

// Paths are not validated any further, because older releases of ZooKeeper took some that clients cannot use today.
Located find_mirrored(const TreeState& state, std::string_view path) {
  return path.starts_with('/') ? state.find(path) : Located{};
}

// Adds the znode with the tree's zxid, and leaves its parent's stat as it was.
std::expected<Located, Status> insert_mirrored(TreeState& state, std::string_view path, const StoredZnode& znode) {
  if (!path.starts_with('/') || path.ends_with('/') || path.contains("//")) {
    return std::unexpected(Status::bad_arguments);
  }
  const std::int64_t owner = znode.stat.owner;
  if (owner != 0 && owner != container_owner && !is_ttl_marker(owner) &&
      state.sessions.find(SessionId{owner}) == nullptr) {
    return std::unexpected(Status::session_expired);
  }
  const Located parent = state.find(parent_of(path));
  if (parent.slot == no_slot || state.is_ephemeral(state.owner_of(parent.slot))) {
    return std::unexpected(parent.slot == no_slot ? Status::no_node : Status::no_children_for_ephemerals);
  }
  const std::string_view name = name_of(path);
  const std::uint64_t key = child_key(parent.key, name);
  if (state.find_child(parent.slot, key, name) != no_slot) {
    return std::unexpected(Status::node_exists);
  }
  const StoredStat above = stored_stat_of(state, parent.slot);
  const SlotNumber slot = state.insert({.parent = parent,
                                        .key = key,
                                        .path = path,
                                        .name = name,
                                        .data = znode.data,
                                        .acl = take_mirrored_acl(state, znode.acl),
                                        .owner = owner,
                                        .zxid = state.last_zxid,
                                        .time = WallTime{znode.stat.ctime}});
  store_stat(state, parent, above);
  return Located{.slot = slot, .key = key};
}

}  // namespace

std::optional<StoredZnode> Mirror::find(const Tree& tree, std::string_view path) {
  const TreeState& state = *tree.state_;
  const SlotNumber slot = find_mirrored(state, path).slot;
  if (slot == no_slot) {
    return std::nullopt;
  }
  const AclId acl = state.znodes.at(slot).acl;
  return StoredZnode{.data = state.znodes.data(slot),
                     .acl = acl == open_acl ? AclView() : state.acls.entries(acl),
                     .stat = stored_stat_of(state, slot)};
}

void Mirror::advance_time(WallTime time) {
  state_.time.last = std::max(state_.time.last, time);
}

Status Mirror::load(std::string_view path, const StoredZnode& znode) {
  const StoredStat& stat = znode.stat;
  const bool is_system = is_protected(path);
  if (stat.czxid > stat.mzxid || std::max(stat.mzxid, stat.pzxid) > raw(state_.last_zxid) ||
      (is_system && stat.owner != 0)) {
    return Status::bad_arguments;
  }
  const std::expected<Located, Status> located = is_system ? state_.find(path) : insert_mirrored(state_, path, znode);
  if (!located) {
    return located.error();
  }
  if (is_system) {
    state_.replace_data(*located, znode.data);
    state_.replace_acl(*located, take_mirrored_acl(state_, znode.acl));
  } else if (name_of(path) == quota_limits_name) {
    if (const std::string_view subject = quota_subject(parent_of(path)); !is_null(subject)) {
      state_.add_quota_root(subject);
    }
  }
  store_stat(state_, *located, stat);
  return Status::ok;
}

Status Mirror::open_session(const Session& session) {
  const std::int64_t id = raw(session.id);
  if (id == 0 || id == container_owner || is_ttl_marker(id)) {
    return Status::bad_arguments;
  }
  if (state_.sessions.find(session.id) != nullptr) {
    state_.before_session_change(session.id);
    Session& known = *state_.sessions.find_mutable(session.id);
    state_.session_digest -= session_term(known);
    known.timeout_ms = session.timeout_ms;
    state_.session_digest += session_term(known);
    return Status::ok;
  }
  // No znode has this owner yet, so setting the switch cannot turn an existing TTL znode into an ephemeral.
  state_.switches.has_ff_sessions = state_.switches.has_ff_sessions || is_ttl_owner(id);
  state_.sessions.insert(session);
  state_.mark_new_session(session.id);
  state_.session_digest += session_term(session);
  return Status::ok;
}

Status Mirror::create(std::string_view path, ByteView data, AclView acl, std::int64_t owner,
                      std::int32_t parent_cversion, WallTime time) {
  const std::expected<Located, Status> created =
      insert_mirrored(state_, path, {.data = data, .acl = acl, .stat = {.ctime = raw(time), .owner = owner}});
  if (!created) {
    return created.error();
  }
  const Located parent = state_.find(parent_of(path));
  StoredStat above = stored_stat_of(state_, parent.slot);
  // As in ZooKeeper, a counter that has reached its maximum stays there.
  const auto incremented = static_cast<std::int32_t>(static_cast<std::uint32_t>(above.cversion) + 1);
  if (const std::int32_t wanted = parent_cversion == -1 ? incremented : parent_cversion; wanted > above.cversion) {
    above.cversion = wanted;
    above.pzxid = raw(state_.last_zxid);
    store_stat(state_, parent, above);
  }
  state_.quota_created(path, static_cast<std::int64_t>(data.size()));
  state_.announce(EventType::created, path, state_.znodes.at(created->slot).acl, state_.znodes.at(parent.slot).acl,
                  state_.last_zxid);
  return Status::ok;
}

Status Mirror::remove(std::string_view path) {
  const Located znode = find_mirrored(state_, path);
  if (znode.slot == no_slot || state_.child_count(znode.slot) != 0) {
    return znode.slot == no_slot ? Status::no_node : Status::not_empty;
  }
  if (is_protected(path)) {
    return Status::bad_arguments;
  }
  state_.remove_checked(znode.slot, znode.key, state_.find(parent_of(path)), path,
                        {.zxid = state_.last_zxid, .credentials = {}});
  return Status::ok;
}

Status Mirror::set_data(std::string_view path, ByteView data, std::int32_t version, WallTime time) {
  const Located znode = find_mirrored(state_, path);
  if (znode.slot == no_slot) {
    return Status::no_node;
  }
  const std::int64_t delta = static_cast<std::int64_t>(data.size()) - state_.znodes.data_length(znode.slot);
  state_.write_data(znode, data, version, state_.last_zxid, time);
  state_.quota_changed(path, 0, delta);
  state_.announce(EventType::data_changed, path, state_.znodes.at(znode.slot).acl, open_acl, state_.last_zxid);
  return Status::ok;
}

Status Mirror::set_acl(std::string_view path, AclView acl, std::int32_t aversion) {
  const Located znode = find_mirrored(state_, path);
  if (znode.slot == no_slot) {
    return Status::no_node;
  }
  state_.replace_acl(znode, take_mirrored_acl(state_, acl));
  StoredStat stat = stored_stat_of(state_, znode.slot);
  stat.aversion = aversion;
  store_stat(state_, znode, stat);
  return Status::ok;
}

}  // namespace quorate::tree
