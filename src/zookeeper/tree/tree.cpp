#include "zookeeper/tree/tree.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

namespace {

// Adds a built-in znode. Its zxids and times are zero, and its parent's create counter is unchanged (protocol 4.1).
void add_founding_znode(TreeState& state, std::string_view parent_path, std::string_view name, AclView acl,
                        std::int32_t aversion) {
  const Located parent = state.find(parent_path);
  const SlotNumber slot = state.znodes.allocate(name, empty_bytes);
  const AclId id = state.acls.intern(acl);
  state.znodes.at(slot).acl = id;
  if (aversion != 0) {
    state.znodes.extra(slot).aversion = aversion;
  }
  const std::uint64_t key = child_key(parent.key, name);
  state.link(slot, key, parent.slot);
  state.znode_digest += state.terms_of(slot, key);
  state.data_size += static_cast<std::int64_t>((parent.slot == state.root ? 0 : parent_path.size()) + 1 + name.size());
}

// Returns the value of the znode's owner field, which also encodes its kind.
std::int64_t owner_in(const ZnodeState& znode) {
  if (znode.kind == ZnodeKind::ephemeral) {
    return znode.owner_or_ttl;
  }
  if (znode.kind == ZnodeKind::ttl) {
    return ttl_owner(znode.owner_or_ttl);
  }
  return znode.kind == ZnodeKind::container ? container_owner : 0;
}

// Overwrites an existing znode with `wanted`, except for the ACL.
void overwrite_znode(TreeState& state, const Located& znode, const ZnodeState& wanted) {
  state.replace_data(znode, wanted.data);
  state.znode_digest -= state.stat_term_of(znode.slot, znode.key);
  Extra& extra = state.znodes.extra(znode.slot);
  if (const std::int64_t owner = owner_in(wanted); owner != extra.owner) {
    if (extra.owner != 0) {
      state.delist(znode.slot, extra.owner);
    }
    extra.owner = owner;
    if (owner != 0) {
      state.enlist(znode.slot, owner);
    }
  }
  extra.aversion = wanted.aversion;
  state.znodes.set_counter(znode.slot, extra,
                           std::ranges::max(state.shown_counter(extra), wanted.counter, {}, creates_of));
  extra.pzxid = std::max(extra.pzxid, wanted.czxid);
  Znode& header = state.znodes.at(znode.slot);
  header.czxid = wanted.czxid;
  header.mzxid = wanted.mzxid;
  header.ctime = wanted.ctime;
  header.mtime = wanted.mtime;
  header.version = wanted.version;
  state.znode_digest += state.stat_term_of(znode.slot, znode.key);
}

}  // namespace

Tree::Tree(std::unique_ptr<TreeState> state) : state_(std::move(state)) {}

Tree::Tree(std::uint64_t hash_secret) : state_(std::make_unique<TreeState>(hash_secret)) {
  TreeState& state = *state_;
  state.root_path_key = root_key(hash_secret);
  state.root = state.znodes.allocate({}, empty_bytes);
  state.znodes.at(state.root).parent = state.root;
  state.acls.retain(open_acl);
  state.index.insert(state.root_path_key, state.root);
  state.znode_count = 1;
  state.data_size = 1;
  state.znode_digest = state.terms_of(state.root, state.root_path_key);

  const AclEntry everything{.permissions = permission::all, .identity = {.scheme = "world", .id = "anyone"}};
  const AclEntry reading{.permissions = permission::read, .identity = {.scheme = "world", .id = "anyone"}};
  add_founding_znode(state, "/", "zookeeper", {&everything, 1}, 0);
  add_founding_znode(state, "/zookeeper", "quota", {&everything, 1}, 0);
  add_founding_znode(state, "/zookeeper", "config", {&reading, 1}, -1);
}

std::uint64_t Tree::hash_secret() const {
  return state_->hash_secret;
}

Tree::~Tree() = default;
Tree::Tree(Tree&&) noexcept = default;
Tree& Tree::operator=(Tree&&) noexcept = default;

[[gnu::flatten]] OperationResult Tree::create(const ApplyContext& context, const Create& operation) {
  return state_->create(context, operation);
}

[[gnu::flatten]] OperationResult Tree::set_data(const ApplyContext& context, const SetData& operation) {
  return state_->set_data(context, operation);
}

OperationResult Tree::remove(const ApplyContext& context, const Delete& operation) {
  return state_->remove(context, operation);
}

Stat Tree::publish_members(const ApplyContext& context, ByteView text) {
  return state_->publish_members(context, text);
}

OperationResult Tree::set_acl(const ApplyContext& context, const SetAcl& operation) {
  return state_->set_acl(context, operation);
}

OperationResult Tree::raise_counter(const ApplyContext& context, const RaiseCounter& operation) {
  return state_->raise_counter(context, operation);
}

Status Tree::change_access(const ApplyContext& context, const AccessChange& change) {
  AccessTable& access = state_->access;
  if (const Status status = access.is_operator(context.credentials) ? access.check(change) : Status::no_auth;
      status != Status::ok) {
    return status;
  }
  state_->access_gains.note(context.zxid, change, access);
  return access.change(change, [&context](const AccessChange& step) {
    if (context.changes != nullptr) {
      context.changes->add_rule(step);
    }
  });
}

Status Tree::put_back_rule(const AccessChange& step) {
  return state_->access.replay(step);
}

Status Tree::put_back(std::string_view path, const ZnodeState& wanted) {
  TreeState& state = *state_;
  const bool is_bad_ttl = wanted.kind == ZnodeKind::ttl && (wanted.owner_or_ttl < 1 || wanted.owner_or_ttl > ttl_bits);
  if (!is_valid_path(path) || is_bad_ttl || wanted.czxid > wanted.mzxid || wanted.mzxid > state.last_zxid) {
    return Status::bad_arguments;
  }
  if (wanted.kind == ZnodeKind::ephemeral &&
      (state.find(path).slot != no_slot || state.sessions.find(SessionId{wanted.owner_or_ttl}) == nullptr)) {
    return Status::bad_arguments;
  }
  const Located parent = state.find(parent_of(path));
  if (parent.slot == no_slot || state.is_ephemeral(state.owner_of(parent.slot))) {
    return parent.slot == no_slot ? Status::no_node : Status::no_children_for_ephemerals;
  }
  Located znode = state.find(path);
  const bool is_new = znode.slot == no_slot;
  if (is_new) {
    const std::int64_t counter = state.state_of(parent.slot).counter;
    znode.key = child_key(parent.key, name_of(path));
    znode.slot = state.insert({.parent = parent,
                               .key = znode.key,
                               .path = path,
                               .name = name_of(path),
                               .data = empty_bytes,
                               .acl = state.take_acl(true),
                               .owner = owner_in(wanted),
                               .zxid = state.last_zxid});
    state.set_counter(parent, counter);  // The parent's counter has counted this znode when it was first created.
  }
  const std::int64_t delta = static_cast<std::int64_t>(wanted.data.size()) - state.znodes.data_length(znode.slot);
  state.replace_acl(znode, wanted.acl.empty() ? state.take_acl(true) : state.acls.intern(wanted.acl));
  overwrite_znode(state, znode, wanted);
  if (is_new) {
    state.quota_created(path, delta);  // Must come last, because it overwrites the data of a quota stats znode.
  } else {
    state.quota_changed(path, 0, delta);
  }
  return Status::ok;
}

Status Tree::take_out(std::string_view path) {
  TreeState& state = *state_;
  if (!is_valid_path(path) || is_protected(path)) {
    return Status::bad_arguments;
  }
  const Located znode = state.find(path);
  if (znode.slot == no_slot || state.child_count(znode.slot) != 0) {
    return znode.slot == no_slot ? Status::no_node : Status::not_empty;
  }
  state.remove_checked(znode.slot, znode.key, state.find(parent_of(path)), path,
                       {.zxid = state.last_zxid, .credentials = {}});
  return Status::ok;
}

std::optional<ZnodeState> Tree::state_of(std::string_view path) const {
  const SlotNumber slot = state_->find(path).slot;
  return slot == no_slot ? std::nullopt : std::optional(state_->state_of(slot));
}

void Tree::attach(WatchTable& table) {
  ensure(std::ranges::find(state_->watch_tables, &table) == state_->watch_tables.end(), "a table is attached once");
  state_->watch_tables.push_back(&table);
}

void Tree::detach(WatchTable& table) {
  std::erase(state_->watch_tables, &table);
}

void Tree::set_switches(const Switches& switches) {
  const Switches before = std::exchange(state_->switches, switches);
  state_->switches.has_ff_sessions = before.has_ff_sessions;
  state_->switches.has_wide_counters = before.has_wide_counters || switches.has_wide_counters;
}

void Tree::enable_self_widening() {
  state_->widens_counters = true;
}

bool Tree::correct_time(WallTime wanted, WallTime since) {
  return state_->time.corrections.correct(state_->last_zxid, state_->time.last, wanted, since);
}

void Tree::set_corrections(TimeCorrections corrections) {
  state_->time.corrections = std::move(corrections);
}

void Tree::advance(Zxid zxid, WallTime time) {
  ensure(zxid > state_->last_zxid, "zxids only grow (I-306)");
  state_->last_zxid = zxid;
  state_->time.last = std::max(state_->time.last, time);
}

}  // namespace quorate::tree
