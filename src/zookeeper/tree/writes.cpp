// The operations that change znodes. Each runs the checks of protocol 3 in the specified order, and then applies the
// change. A multi calls the same functions (protocol 3.14).

#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

namespace {

OperationResult refused(Status status) {
  return {.status = status, .path = {}, .stat = {}};
}

OperationResult no_op(std::string_view path = {}) {
  return {.status = Status::ok, .is_no_op = true, .path = path, .stat = {}};
}

// Only a plain delete fails when there is nothing that it can delete (KE-304, KE-306).
OperationResult not_deleted(const Delete& operation, Status status) {
  return operation.mode == DeleteMode::plain ? refused(status) : no_op();
}

bool has_slash_and_no_nul(std::string_view path) {
  return (path.starts_with('/') || path.contains('/')) && path.find('\0') == std::string_view::npos;
}

// Returns the text before the last '/'. Unlike parent_of(), it gives "" for the root (protocol 3.1 and 3.2).
std::string_view written_parent(std::string_view path) {
  return path.substr(0, path.rfind('/'));
}

// Returns the context's hint if it points to the same memory as `path`, and nullptr otherwise.
const PathHint* hint_for(const ApplyContext& context, std::string_view path) {
  const PathHint* hint = context.hint;
  return hint != nullptr && !path.empty() && hint->path.data() == path.data() && hint->path.size() == path.size()
             ? hint
             : nullptr;
}

// "%010d": zero padded to ten characters, a sign included (protocol 4.3).
[[gnu::noinline]] void append_sequence(std::string& path, std::int64_t counter) {
  constexpr std::size_t width = 10;
  std::array<char, 20> digits{};
  const std::uint64_t magnitude =
      counter < 0 ? 0U - static_cast<std::uint64_t>(counter) : static_cast<std::uint64_t>(counter);
  const char* end = std::to_chars(digits.data(), digits.data() + digits.size(), magnitude).ptr;
  const auto length = static_cast<std::size_t>(end - digits.data());
  const std::size_t sign = counter < 0 ? 1U : 0U;
  path.append(sign, '-');
  path.append(length + sign < width ? width - length - sign : 0, '0');
  path.append(digits.data(), length);
}

// Validates the create mode and the TTL (protocol 3.1, checks 2 to 4).
Status judge_mode(const Create& operation, const Switches& switches) {
  if (std::to_underlying(operation.mode) < 0 || operation.mode > CreateMode::container_sequential) {
    return Status::bad_arguments;
  }
  if (operation.if_absent && is_sequential(operation.mode)) {
    return Status::bad_arguments;  // KE-303.
  }
  if (has_ttl(operation.mode)) {
    if (!switches.extended_types) {
      return Status::unimplemented;
    }
    if (operation.ttl < 1 || operation.ttl > ttl_bits) {
      return Status::bad_arguments;
    }
  }
  return Status::ok;
}

std::int64_t owner_for(const Create& operation, SessionId session) {
  if (is_ephemeral(operation.mode)) {
    return raw(session);
  }
  if (is_container(operation.mode)) {
    return container_owner;
  }
  return has_ttl(operation.mode) ? ttl_owner(operation.ttl) : 0;
}

[[gnu::noinline]] bool is_operator(const AccessTable& access, CredentialsView credentials) {
  return access.is_operator(credentials);
}

// Whether the grants let a create go on to its other checks.
[[gnu::noinline]] bool may_try_create(const TreeState& state, CredentialsView credentials, const Create& operation) {
  const AccessTable& access = state.access;
  if (is_sequential(operation.mode)) {  // A grant for /a does not cover /a0000000001.
    return access.permits(credentials, written_parent(operation.path), Right::write);
  }
  // Some clients create every ancestor of their path, and expect NodeExists.
  return access.permits(credentials, operation.path, Right::write) ||
         (access.has_grant_below(credentials, operation.path) && !access.is_revoked(credentials) &&
          state.find(operation.path).slot != no_slot);
}

// Checks the grants, that the parent exists, and its ACL.
Status admit_create(const TreeState& state, CredentialsView credentials, const Create& operation, SlotNumber parent) {
  if (!state.access.empty() && !may_try_create(state, credentials, operation)) {
    return Status::no_auth;
  }
  if (parent == no_slot) {
    return Status::no_node;
  }
  return state.allows(state.znodes.at(parent).acl, permission::create, credentials) ? Status::ok : Status::no_auth;
}

// Appends the parent's next number to the path of a sequential create, and checks the grants for the whole path.
Status number_result_path(TreeState& state, CredentialsView credentials, SlotNumber parent) {
  const Extra* family = state.znodes.find_extra(parent);
  const std::int64_t number = family == nullptr ? 0 : state.next_number(*family);
  // A name with an eleventh digit would sort before its predecessors as text (S-253).
  if (std::cmp_greater_equal(number, HighCounter::eleven_digits_from) &&
      state.sequence_range() == SequenceRange::ten_digits) {
    return Status::system_error;
  }
  append_sequence(state.result_path, number);
  return state.access.permits(credentials, state.result_path, Right::write) ? Status::ok : Status::no_auth;
}

bool version_matches(std::int32_t expected, std::int32_t actual) {
  return expected == -1 || expected == actual;
}

// An expected field of -1 matches any value (KE-305).
bool stat_matches(const Stat& expected, const Stat& actual) {
  const auto matches = [&]<class Field>(Field Stat::* field) {
    return expected.*field == Field{-1} || expected.*field == actual.*field;
  };
  return matches(&Stat::czxid) && matches(&Stat::mzxid) && matches(&Stat::ctime) && matches(&Stat::mtime) &&
         matches(&Stat::version) && matches(&Stat::cversion) && matches(&Stat::aversion) &&
         matches(&Stat::ephemeral_owner) && matches(&Stat::data_length) && matches(&Stat::num_children) &&
         matches(&Stat::pzxid);
}

}  // namespace

bool TreeState::allows(AclId acl, std::int32_t wanted, CredentialsView credentials) const {
  return switches.skip_acl || acls.allows(acl, wanted, credentials) || is_operator(access, credentials);
}

void TreeState::report(const ApplyContext& context, SlotNumber slot, ZnodeChange&& change) const {
  if (context.changes != nullptr) {
    change.znode = state_of(slot);
    context.changes->add(change);
  }
}

Status TreeState::judge_acl(AclView acl, CredentialsView credentials, bool& open) {
  open = acl.size() == 1 && acl[0].permissions == permission::all && acl[0].identity.scheme == "world" &&
         acl[0].identity.id == "anyone";
  return open ? Status::ok : AclTable::normalise(acl, credentials, acl_scratch);
}

AclId TreeState::take_acl(bool open) {
  if (open) {
    acls.retain(open_acl);
    return open_acl;
  }
  return acls.intern(acl_scratch);
}

[[gnu::flatten]] OperationResult TreeState::create(const ApplyContext& context, const Create& operation) {
  if (const Status status = judge_mode(operation, switches); status != Status::ok) {
    return refused(status);
  }
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  if (is_null(operation.path)) {
    return refused(Status::marshalling_error);
  }
  if (!has_slash_and_no_nul(operation.path)) {
    return refused(Status::bad_arguments);
  }
  bool open = false;
  if (const Status status = judge_acl(operation.acl, context.credentials, open); status != Status::ok) {
    return refused(status);
  }
  const PathHint* hint = hint_for(context, operation.path);
  const std::string_view above = hint ? operation.path.substr(0, hint->parent_bytes) : written_parent(operation.path);
  const Located parent = hint ? find_by_key(above, hint->parent_key) : find(above);
  if (const Status status = admit_create(*this, context.credentials, operation, parent.slot); status != Status::ok) {
    return refused(status);
  }
  result_path.clear();
  result_path += operation.path;
  if (is_sequential(operation.mode)) {
    if (const Status status = number_result_path(*this, context.credentials, parent.slot); status != Status::ok) {
      return refused(status);
    }
  }
  if (!is_valid_path(result_path)) {
    return refused(Status::bad_arguments);
  }
  const std::string_view path = result_path;
  const std::string_view name = path.substr(above.size() + 1);
  const std::uint64_t key = hint && !is_sequential(operation.mode) ? hint->key : child_key(parent.key, name);
  if (name.empty() || find_child(parent.slot, key, name) != no_slot) {
    // An empty name means that the path is "/", which always exists.
    return operation.if_absent ? no_op(path) : refused(Status::node_exists);
  }
  if (is_ephemeral(owner_of(parent.slot))) {
    return refused(Status::no_children_for_ephemerals);
  }
  const auto data_bytes = static_cast<std::int64_t>(operation.data.size());
  if (const Status status = check_quota(path, 1, data_bytes); status != Status::ok) {
    return refused(status);
  }
  const SlotNumber slot = insert({.parent = parent,
                                  .key = key,
                                  .path = path,
                                  .name = name,
                                  .data = operation.data,
                                  .acl = take_acl(open),
                                  .owner = owner_for(operation, context.session),
                                  .zxid = context.zxid,
                                  .time = context.time,
                                  .imported = operation.imported,
                                  .is_sequential = is_sequential(operation.mode)});
  const Stat stat = stat_of(slot);
  if (context.changes != nullptr) {
    report(context, slot,
           {.type = ChangeType::created, .path = path, .number = znodes.extra(parent.slot).create_counter});
  }
  quota_created(path, data_bytes);
  announce(EventType::created, path, znodes.at(slot).acl, znodes.at(parent.slot).acl, context.zxid);
  return {.status = Status::ok, .path = path, .stat = stat};
}

OperationResult TreeState::remove(const ApplyContext& context, const Delete& operation) {
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  if (is_null(operation.path)) {
    return refused(Status::marshalling_error);
  }
  if (!has_slash_and_no_nul(operation.path) || is_protected(operation.path)) {
    return refused(Status::bad_arguments);
  }
  if (!access.permits(context.credentials, operation.path, Right::write)) {
    return refused(Status::no_auth);
  }
  const std::string_view above = written_parent(operation.path);
  const Located parent = find(above);
  if (parent.slot == no_slot) {
    return not_deleted(operation, Status::no_node);
  }
  if (!allows(znodes.at(parent.slot).acl, permission::remove, context.credentials)) {
    return refused(Status::no_auth);
  }
  const std::string_view name = name_of(operation.path);
  const std::uint64_t key = child_key(parent.key, name);
  // "/x/" and "//x" have parents, but no znode has such a path.
  const bool possible = !name.empty() && above != "/";
  const SlotNumber slot = possible ? find_child(parent.slot, key, name) : no_slot;
  if (slot == no_slot) {
    return not_deleted(operation, Status::no_node);
  }
  if (operation.mode == DeleteMode::recursive) {
    return remove_subtree(context, operation, slot);
  }
  if (!version_matches(operation.version, znodes.at(slot).version)) {
    return not_deleted(operation, Status::bad_version);
  }
  if (child_count(slot) != 0) {
    return not_deleted(operation, Status::not_empty);
  }
  remove_checked(slot, key, parent, operation.path, context);
  return refused(Status::ok);
}

OperationResult TreeState::remove_subtree(const ApplyContext& context, const Delete& operation, SlotNumber top) {
  RemovalBudget alone;
  SubtreeRemoval removal(*this, top);
  const Status status = removal.prepare(operation.limit, context.credentials, undoing ? multi_removals : alone);
  if (status == Status::ok) {
    removal.execute(context);
  }
  return refused(status);
}

void TreeState::remove_checked(SlotNumber slot, std::uint64_t key, const Located& parent, std::string_view path,
                               const ApplyContext& context) {
  const Zxid zxid = context.zxid;
  report(context, slot, {.type = ChangeType::deleted, .path = path});
  const AclId acl = znodes.at(slot).acl;
  const std::int64_t data_bytes = znodes.data_length(slot);
  erase(slot, key, parent, path, zxid);
  quota_erased(path, data_bytes);
  announce(EventType::deleted, path, acl, znodes.at(parent.slot).acl, zxid);
  if (!undoing) {
    acls.release(acl);
    znodes.release(slot);
  }
}

[[gnu::flatten]] OperationResult TreeState::set_data(const ApplyContext& context, const SetData& operation) {
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  if (!is_valid_path(operation.path)) {
    return refused(Status::bad_arguments);
  }
  if (!access.permits(context.credentials, operation.path, Right::write)) {
    return refused(Status::no_auth);
  }
  const PathHint* hint = hint_for(context, operation.path);
  const Located znode = hint ? find_by_key(operation.path, hint->key) : find(operation.path);
  if (znode.slot == no_slot) {
    return refused(Status::no_node);
  }
  if (!allows(znodes.at(znode.slot).acl, permission::write, context.credentials)) {
    return refused(Status::no_auth);
  }
  const std::int64_t delta = static_cast<std::int64_t>(operation.data.size()) - znodes.data_length(znode.slot);
  if (const Status status = check_quota(operation.path, 0, delta); status != Status::ok) {
    return refused(status);
  }
  if (!version_matches(operation.version, znodes.at(znode.slot).version)) {
    return refused(Status::bad_version);
  }
  const std::int32_t version = next_version(znodes.at(znode.slot).version);
  if (context.changes != nullptr) {
    report(context, znode.slot,
           {.type = ChangeType::data, .path = operation.path, .data = operation.data, .number = version});
  }
  write_data(znode, operation.data, version, context.zxid, context.time);
  const Stat stat = stat_of(znode.slot);
  quota_changed(operation.path, 0, delta);
  announce(EventType::data_changed, operation.path, znodes.at(znode.slot).acl, open_acl, context.zxid);
  return {.status = Status::ok, .path = {}, .stat = stat};
}

Stat TreeState::publish_members(const ApplyContext& context, ByteView text) {
  constexpr std::int32_t version_for_ever = -1;  // Protocol 12.1.
  const Located znode = find(members_path);
  ensure(znode.slot != no_slot, "/zookeeper/config cannot be deleted (protocol 5.2)");
  const std::int64_t delta = static_cast<std::int64_t>(text.size()) - znodes.data_length(znode.slot);
  report(context, znode.slot,
         {.type = ChangeType::data, .path = members_path, .data = text, .number = version_for_ever});
  write_data(znode, text, version_for_ever, context.zxid, context.time);
  quota_changed(members_path, 0, delta);
  announce(EventType::data_changed, members_path, znodes.at(znode.slot).acl, open_acl, context.zxid);
  return stat_of(znode.slot);
}

OperationResult TreeState::set_acl(const ApplyContext& context, const SetAcl& operation) {
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  if (!is_valid_path(operation.path)) {
    return refused(Status::bad_arguments);
  }
  bool open = false;
  if (const Status status = judge_acl(operation.acl, context.credentials, open); status != Status::ok) {
    return refused(status);
  }
  if (!access.permits(context.credentials, operation.path, Right::write)) {
    return refused(Status::no_auth);
  }
  const Located znode = find(operation.path);
  if (znode.slot == no_slot || (raw(operation.czxid) >= 0 && stat_of(znode.slot).czxid != operation.czxid)) {
    return refused(Status::no_node);
  }
  if (!allows(znodes.at(znode.slot).acl, permission::admin, context.credentials)) {
    return refused(Status::no_auth);
  }
  const Extra* extra = znodes.find_extra(znode.slot);
  const std::int32_t aversion = extra == nullptr ? 0 : extra->aversion;
  if (!version_matches(operation.version, aversion)) {
    return refused(Status::bad_version);
  }
  const AclView acl = open ? AclView() : AclView(acl_scratch);
  report(context, znode.slot,
         {.type = ChangeType::acl, .path = operation.path, .acl = acl, .number = next_version(aversion)});
  replace_acl(znode, take_acl(open));
  return {.status = Status::ok, .path = {}, .stat = stat_of(znode.slot)};
}

OperationResult TreeState::raise_counter(const ApplyContext& context, const RaiseCounter& operation) {
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  const std::int64_t counter_max = sequence_range() == SequenceRange::narrow ? INT32_MAX : RaiseCounter::wide_max;
  if (!is_valid_path(operation.path) || operation.counter < 0 || operation.counter > counter_max) {
    return refused(Status::bad_arguments);
  }
  if (!access.permits(context.credentials, operation.path, Right::write)) {
    return refused(Status::no_auth);
  }
  const Located znode = find(operation.path);
  if (znode.slot == no_slot) {
    return refused(Status::no_node);
  }
  if (!allows(znodes.at(znode.slot).acl, permission::admin, context.credentials)) {
    return refused(Status::no_auth);
  }
  const ZnodeState present = state_of(znode.slot);
  if (present.kind == ZnodeKind::ephemeral) {
    return refused(Status::no_children_for_ephemerals);
  }
  if (creates_of(present.counter) >= creates_of(operation.counter)) {
    return no_op();
  }
  report(context, znode.slot, {.type = ChangeType::counter, .path = operation.path, .number = operation.counter});
  set_counter(znode, operation.counter);
  return refused(Status::ok);
}

OperationResult TreeState::check(const ApplyContext& context, const Check& operation) const {
  if (sessions.find(context.session) == nullptr) {
    return refused(Status::session_expired);
  }
  return refused(evaluate(context.credentials, operation));
}

Status TreeState::evaluate(CredentialsView credentials, const Check& operation) const {
  if (!is_valid_path(operation.path)) {
    return Status::bad_arguments;
  }
  if (!access.permits(credentials, operation.path, Right::exists)) {
    return Status::no_auth;
  }
  const SlotNumber slot = find(operation.path).slot;
  if (slot == no_slot) {
    return operation.wants_absent ? Status::ok : Status::no_node;
  }
  if (!allows(znodes.at(slot).acl, permission::read, credentials)) {
    return Status::no_auth;
  }
  const bool matches = version_matches(operation.version, znodes.at(slot).version) &&
                       (operation.stat == nullptr || stat_matches(*operation.stat, stat_of(slot)));
  if (operation.wants_absent) {
    return matches ? Status::node_exists : Status::ok;
  }
  return matches ? Status::ok : Status::bad_version;
}

}  // namespace quorate::tree
