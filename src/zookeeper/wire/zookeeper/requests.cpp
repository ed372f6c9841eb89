#include "zookeeper/wire/zookeeper/requests.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/acl/acl.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::wire {

namespace {

using tree::CreateMode;
using tree::Status;

constexpr std::size_t string_bytes_min = 4;  // The length prefix of an empty string.
constexpr std::size_t acl_entry_bytes_min = 4 + 2 * string_bytes_min;

// Appends to scratch.acl_entries. The view is valid until the next append, so a multi must call mend_acl_views().
tree::AclView read_acl_entries(Reader& reader, std::int32_t count, DecodeScratch& scratch) {
  const std::size_t start = scratch.acl_entries.size();
  for (std::int32_t i = 0; i < count && reader.ok(); ++i) {
    tree::AclEntry entry;
    entry.permissions = reader.read_int();
    entry.identity.scheme = reader.read_string();
    entry.identity.id = reader.read_string();
    scratch.acl_entries.push_back(entry);
  }
  return tree::AclView(scratch.acl_entries).subspan(start);
}

tree::AclView read_acl(Reader& reader, DecodeScratch& scratch) {
  return read_acl_entries(reader, reader.read_count(acl_entry_bytes_min), scratch);
}

// Only the flags 0 to 6 are valid (protocol 3.1). No other value may be cast to CreateMode (S-109).
bool is_create_flag(std::int32_t flags) {
  return flags >= std::to_underlying(CreateMode::persistent) &&
         flags <= std::to_underlying(CreateMode::persistent_sequential_ttl);
}

struct WireCreate {
  tree::Create create;  // The caller sets its mode from `flags`.
  std::int32_t flags = 0;
  bool has_null_acl = false;
};

WireCreate read_create(Reader& reader, Opcode opcode, DecodeScratch& scratch) {
  WireCreate wire;
  wire.create.path = reader.read_string();
  wire.create.data = reader.read_buffer();
  const std::int32_t acl_count = reader.read_count(acl_entry_bytes_min);
  wire.has_null_acl = acl_count == Reader::null_vector;
  wire.create.acl = read_acl_entries(reader, acl_count, scratch);
  wire.flags = reader.read_int();
  wire.create.ttl = opcode == Opcode::create_ttl ? reader.read_long() : -1;
  wire.create.if_absent = opcode == Opcode::create_if_not_exists;
  wire.create.stat_in_reply = opcode != Opcode::create && !wire.create.if_absent;
  return wire;
}

// createContainer always makes a container. It honours the sequential flag and ignores the ephemeral flag.
CreateMode container_mode(CreateMode flags) {
  if (tree::has_ttl(flags)) {
    return flags;  // The tree rejects this. The error code depends on whether TTLs are enabled.
  }
  return tree::is_sequential(flags) ? CreateMode::container_sequential : CreateMode::container;
}

Status decode_create(Reader& reader, Opcode opcode, DecodeScratch& scratch, Request& into) {
  const WireCreate wire = read_create(reader, opcode, scratch);
  if (!reader.ok()) {
    return Status::marshalling_error;
  }
  if (!is_create_flag(wire.flags)) {
    return Status::bad_arguments;
  }
  auto mode = static_cast<CreateMode>(wire.flags);
  if (opcode == Opcode::create_ttl && !tree::has_ttl(mode)) {
    return Status::bad_arguments;
  }
  if (opcode == Opcode::create_container) {
    mode = container_mode(mode);
  } else if (mode == CreateMode::container) {
    mode = CreateMode::persistent;
  }
  into.emplace<tree::Create>(wire.create).mode = mode;
  return Status::ok;
}

tree::Delete read_delete(Reader& reader) {
  tree::Delete operation;
  operation.path = reader.read_string();
  operation.version = reader.read_int();
  return operation;
}

tree::SetData read_set_data(Reader& reader) {
  tree::SetData operation;
  operation.path = reader.read_string();
  operation.data = reader.read_buffer();
  operation.version = reader.read_int();
  return operation;
}

tree::SetAcl read_set_acl(Reader& reader, Opcode opcode, DecodeScratch& scratch) {
  tree::SetAcl operation;
  operation.path = reader.read_string();
  operation.acl = read_acl(reader, scratch);
  operation.version = reader.read_int();
  if (opcode == Opcode::guarded_set_acl) {
    // A negative czxid would hide the feature level that this opcode needs, so it becomes one that no znode has.
    operation.czxid = Zxid{reader.read_long() & INT64_MAX};
  }
  return operation;
}

tree::Check read_check(Reader& reader) {
  tree::Check operation;
  operation.path = reader.read_string();
  operation.version = reader.read_int();
  return operation;
}

tree::RaiseCounter read_raise_counter(Reader& reader) {
  tree::RaiseCounter raise{.path = reader.read_string(), .counter = reader.read_int()};
  if (raise.counter == wide_counter_mark) {
    // An older member refuses the mark, so this form must never succeed while counters are narrow.
    const std::int64_t wide = reader.read_long();
    raise.counter = wide > INT32_MAX ? wide : -1;
  }
  return raise;
}

Status verdict(const Reader& reader) {
  return reader.ok() ? Status::ok : Status::marshalling_error;
}

Status decode_path(Reader& reader, bool null_allowed, Request& into) {
  const std::string_view path = reader.read_string();
  into.emplace<PathRequest>(path);
  if (!null_allowed && is_null(path)) {
    return Status::marshalling_error;
  }
  return verdict(reader);
}

Status decode_path_watch(Reader& reader, Request& into) {
  auto& request = into.emplace<PathWatchRequest>();
  request.path = reader.read_string();
  request.watch = reader.read_bool();
  return is_null(request.path) ? Status::marshalling_error : verdict(reader);
}

Status decode_watcher(Reader& reader, Request& into) {
  auto& request = into.emplace<WatcherRequest>();
  request.path = reader.read_string();
  const std::int32_t type = reader.read_int();
  if (!reader.ok() || type < std::to_underlying(tree::WatcherType::children) ||
      type > std::to_underlying(tree::WatcherType::persistent_recursive)) {
    return Status::marshalling_error;
  }
  request.type = static_cast<tree::WatcherType>(type);
  return Status::ok;
}

Status decode_add_watch(Reader& reader, Request& into) {
  auto& request = into.emplace<AddWatchRequest>();
  request.path = reader.read_string();
  const std::int32_t mode = reader.read_int();
  if (!reader.ok() || (mode != 0 && mode != 1)) {
    return Status::marshalling_error;
  }
  request.kind = mode == 0 ? tree::WatchKind::persistent : tree::WatchKind::persistent_recursive;
  return is_null(request.path) ? Status::bad_arguments : Status::ok;
}

Status decode_set_watches(Reader& reader, std::size_t lists, DecodeScratch& scratch, Request& into) {
  auto& request = into.emplace<SetWatchesRequest>();
  request.relative_zxid = Zxid{reader.read_long()};
  std::array<std::size_t, 5> ends{};
  ensure(lists <= ends.size(), "setWatches2 has five lists");
  for (std::size_t list = 0; list < lists; ++list) {
    const std::int32_t count = reader.read_count(string_bytes_min);
    if (count == Reader::null_vector) {
      return Status::marshalling_error;
    }
    for (std::int32_t i = 0; i < count && reader.ok(); ++i) {
      const std::string_view path = reader.read_string();
      if (is_null(path)) {
        return Status::marshalling_error;
      }
      scratch.paths.push_back(path);
    }
    ends[list] = scratch.paths.size();
  }
  if (!reader.ok()) {
    return Status::marshalling_error;
  }
  std::fill(ends.begin() + static_cast<std::ptrdiff_t>(lists), ends.end(), scratch.paths.size());
  const std::span<const std::string_view> all(scratch.paths);
  request.data = all.subspan(0, ends[0]);
  request.exist = all.subspan(ends[0], ends[1] - ends[0]);
  request.child = all.subspan(ends[1], ends[2] - ends[1]);
  request.persistent = all.subspan(ends[2], ends[3] - ends[2]);
  request.persistent_recursive = all.subspan(ends[3], ends[4] - ends[3]);
  return Status::ok;
}

Status decode_auth(Reader& reader, Request& into) {
  auto& request = into.emplace<AuthRequest>();
  request.type = reader.read_int();
  request.scheme = reader.read_string();
  request.auth = reader.read_buffer();
  return verdict(reader);
}

Status decode_sasl(Reader& reader, Request& into) {
  auto& request = into.emplace<SaslRequest>();
  request.token = reader.read_buffer();
  return is_null(request.token) ? Status::marshalling_error : verdict(reader);
}

Status decode_reconfig(Reader& reader, Request& into) {
  auto& request = into.emplace<ReconfigRequest>();
  request.joining = reader.read_string();
  request.leaving = reader.read_string();
  request.new_members = reader.read_string();
  request.current_config = reader.read_long();
  return verdict(reader);
}

// --- ClickHouse Keeper's operations (KE-301 to KE-309) ---

tree::Check read_keeper_check(Reader& reader, Opcode opcode, DecodeScratch& scratch) {
  tree::Check check = read_check(reader);
  check.wants_absent = opcode == Opcode::check_not_exists;
  if (opcode == Opcode::check_stat) {
    check.stat = &scratch.stats.emplace_front(read_stat(reader));
  }
  return check;
}

tree::Delete read_keeper_delete(Reader& reader, Opcode opcode) {
  tree::Delete operation = read_delete(reader);
  operation.mode = opcode == Opcode::try_remove ? tree::DeleteMode::if_possible : tree::DeleteMode::recursive;
  if (opcode == Opcode::remove_recursive) {  // removeRecursive has its limit in place of the version.
    operation.limit = static_cast<std::uint32_t>(std::exchange(operation.version, -1));
  }
  return operation;
}

// Decodes a read request of ClickHouse Keeper's protocol. Marks `reader` as failed if `opcode` is not a read that a
// multiRead may contain (KE-401).
ReadOperation read_keeper_read(Reader& reader, Opcode opcode) {
  ReadOperation operation{.opcode = opcode, .path = reader.read_string()};
  if (opcode == Opcode::list_recursive) {
    operation.limit = static_cast<std::uint32_t>(reader.read_int());
  } else {
    operation.watch = reader.read_bool();
  }
  if (opcode == Opcode::filtered_list || opcode == Opcode::list_with_data) {
    operation.filter = ListFilter{reader.read_byte()};
  }
  if (opcode == Opcode::list_with_data) {
    operation.with_stats = reader.read_bool();
    operation.with_data = reader.read_bool();
  }
  constexpr std::array reads = {Opcode::exists,        Opcode::get_data,      Opcode::get_children,
                                Opcode::get_children2, Opcode::filtered_list, Opcode::list_with_data,
                                Opcode::list_recursive};
  if (std::ranges::find(reads, opcode) == reads.end() || is_null(operation.path) ||
      operation.filter > ListFilter::ephemeral) {
    reader.fail();
  }
  return operation;
}

Status decode_keeper_request(Reader& reader, Opcode opcode, DecodeScratch& scratch, Request& into) {
  switch (opcode) {
    case Opcode::create_if_not_exists:
      return decode_create(reader, opcode, scratch, into);
    case Opcode::remove_recursive:
    case Opcode::try_remove:
      into = read_keeper_delete(reader, opcode);
      return verdict(reader);
    case Opcode::check:
    case Opcode::check_not_exists:
    case Opcode::check_stat:
      scratch.stats.clear();
      into = read_keeper_check(reader, opcode, scratch);
      return verdict(reader);
    default:
      into = read_keeper_read(reader, opcode);
      return verdict(reader);
  }
}

// --- multi and multiRead (protocol 3.14, 3.15) ---

struct MultiHeader {
  std::int32_t type = 0;
  bool done = false;
};

MultiHeader read_multi_header(Reader& reader) {
  MultiHeader header;
  header.type = reader.read_int();
  header.done = reader.read_bool();
  reader.read_int();  // err: ignored.
  return header;
}

// A null ACL id that would fail a single create with marshalling_error fails a multi as a whole (protocol 3.14).
bool has_null_id(tree::AclView acl) {
  return std::ranges::any_of(acl, [](const tree::AclEntry& entry) {
    return is_null(entry.identity.id) && tree::looks_at_id(entry.identity.scheme);
  });
}

// Adds any create variant to a multi. Inside a multi, the flags rather than the opcode determine the kind of znode.
bool add_multi_create(Reader& reader, Opcode opcode, DecodeScratch& scratch) {
  WireCreate wire = read_create(reader, opcode, scratch);
  if (!reader.ok() || !is_create_flag(wire.flags) || is_null(wire.create.path) || has_null_id(wire.create.acl)) {
    return false;
  }
  // Rejects a null ACL. Older servers write such a multi to the log, but it fails there too, so replicas of different
  // versions still agree.
  if (wire.has_null_acl && opcode != Opcode::create_ttl && !wire.create.if_absent) {
    return false;
  }
  auto mode = static_cast<CreateMode>(wire.flags);
  if (tree::has_ttl(mode) && opcode != Opcode::create_ttl) {
    return false;
  }
  if (mode == CreateMode::container && !wire.create.if_absent) {
    opcode = Opcode::create_container;
  } else if (opcode == Opcode::create_container || (opcode == Opcode::create_ttl && !tree::has_ttl(mode))) {
    opcode = Opcode::create;  // The flags may make the znode ephemeral, unlike in a standalone createContainer.
  }
  wire.create.mode = mode;
  wire.create.stat_in_reply = opcode != Opcode::create && !wire.create.if_absent;
  scratch.operations.emplace_back(wire.create);
  scratch.opcodes.push_back(opcode);
  return true;
}

// Adds an importZnode (U-205). The version -1 is rejected, because it means "any version" in requests.
[[gnu::noinline]] bool add_multi_import(Reader& reader, DecodeScratch& scratch) {
  if (!add_multi_create(reader, Opcode::create_ttl, scratch)) {
    return false;
  }
  tree::Stat& stat = scratch.stats.emplace_front();
  stat.ctime = WallTime{reader.read_long()};
  stat.mtime = WallTime{reader.read_long()};
  stat.version = reader.read_int();
  std::get<tree::Create>(scratch.operations.back()).imported = &stat;
  return reader.ok() && raw(stat.ctime) >= 0 && raw(stat.mtime) >= 0 && stat.version != -1;
}

template <class Operation>
bool add_multi_operation(const Reader& reader, Opcode opcode, const Operation& operation, DecodeScratch& scratch) {
  if (!reader.ok() || is_null(operation.path)) {
    return false;
  }
  scratch.operations.emplace_back(operation);
  scratch.opcodes.push_back(opcode);
  return true;
}

bool add_multi_element(Reader& reader, std::int32_t type, DecodeScratch& scratch) {
  switch (const auto opcode = Opcode{type}) {
    case Opcode::create:
    case Opcode::create2:
    case Opcode::create_container:
    case Opcode::create_ttl:
    case Opcode::create_if_not_exists:
      return add_multi_create(reader, opcode, scratch);
    case Opcode::import_znode:
      return add_multi_import(reader, scratch);
    case Opcode::remove_recursive:
    case Opcode::try_remove:
      return add_multi_operation(reader, opcode, read_keeper_delete(reader, opcode), scratch);
    case Opcode::check_not_exists:
    case Opcode::check_stat:
      return add_multi_operation(reader, opcode, read_keeper_check(reader, opcode, scratch), scratch);
    case Opcode::remove:
      return add_multi_operation(reader, opcode, read_delete(reader), scratch);
    case Opcode::set_data:
      return add_multi_operation(reader, opcode, read_set_data(reader), scratch);
    case Opcode::check:
      return add_multi_operation(reader, opcode, read_check(reader), scratch);
    case Opcode::raise_counter:
      return add_multi_operation(reader, opcode, read_raise_counter(reader), scratch);
    default:
      return false;
  }
}

// Rebuilds the creates' ACL views, because acl_entries may have been reallocated. The entries are in operation order.
void mend_acl_views(DecodeScratch& scratch) {
  std::size_t start = 0;
  for (tree::Operation& operation : scratch.operations) {
    if (auto* create = std::get_if<tree::Create>(&operation)) {
      const std::size_t count = create->acl.size();
      create->acl = tree::AclView(scratch.acl_entries).subspan(start, count);
      start += count;
    }
  }
  ensure(start == scratch.acl_entries.size(), "every ACL entry of a multi belongs to one of its creates");
}

// Each iteration consumes at least a nine-byte header, so the request's size bounds time and memory (S-106).
[[gnu::flatten, gnu::noinline]] Status decode_multi(ByteView body, Dialect dialect, DecodeScratch& scratch,
                                                    Request& into) {
  Reader reader(body);
  scratch.operations.clear();
  scratch.opcodes.clear();
  scratch.stats.clear();
  ByteView plan;
  while (true) {
    const MultiHeader header = read_multi_header(reader);
    if (!reader.ok()) {
      return Status::marshalling_error;
    }
    if (header.done) {
      break;
    }
    if (Opcode{header.type} == Opcode::transaction_plan) [[unlikely]] {
      const bool is_first = plan.empty() && scratch.operations.empty();
      plan = reader.read_buffer();
      if (dialect == Dialect::zookeeper || !is_first || plan.empty()) {
        return Status::marshalling_error;
      }
      continue;
    }
    const bool is_guard = Opcode{header.type} == Opcode::check_stat || Opcode{header.type} == Opcode::check_not_exists;
    const bool is_foreign = is_keeper_opcode(Opcode{header.type}) && dialect != Dialect::keeper &&
                            (dialect != Dialect::guarded || !is_guard);
    if (is_foreign || !add_multi_element(reader, header.type, scratch)) {
      return Status::marshalling_error;
    }
  }
  mend_acl_views(scratch);
  into.emplace<MultiRequest>(scratch.operations, scratch.opcodes, plan);
  return plan.empty() || decode_plan(plan, scratch.operations) ? Status::ok : Status::marshalling_error;
}

Status decode_multi_read(Reader& reader, Dialect dialect, DecodeScratch& scratch, Request& into) {
  scratch.read_operations.clear();
  while (true) {
    const MultiHeader header = read_multi_header(reader);
    if (!reader.ok()) {
      return Status::marshalling_error;
    }
    if (header.done) {
      break;
    }
    if (scratch.read_operations.size() == multi_read_operations_max) {
      return Status::marshalling_error;
    }
    if (dialect == Dialect::keeper) {  // A failure here is detected when the next header is read.
      scratch.read_operations.push_back(read_keeper_read(reader, Opcode{header.type}));
      continue;
    }
    ReadOperation operation{.opcode = Opcode{header.type}, .path = reader.read_string()};
    reader.read_bool();  // The watch flag is ignored, because a multiRead sets no watches.
    const bool allowed = operation.opcode == Opcode::get_data || operation.opcode == Opcode::get_children;
    if (!reader.ok() || !allowed || is_null(operation.path)) {
      return Status::marshalling_error;
    }
    scratch.read_operations.push_back(operation);
  }
  into.emplace<MultiReadRequest>(scratch.read_operations);
  return Status::ok;
}

[[gnu::noinline]] Status decode_other(Opcode opcode, ByteView body, DecodeScratch& scratch, Request& into,
                                      Dialect dialect) {
  Reader reader(body);
  switch (opcode) {
    case Opcode::set_acl:
    case Opcode::guarded_set_acl:
      into = read_set_acl(reader, opcode, scratch);
      return verdict(reader);
    case Opcode::raise_counter:
      into = read_raise_counter(reader);
      return verdict(reader);
    case Opcode::change_access:
    case Opcode::get_access:
      into = read_access_request(reader, opcode);
      return verdict(reader);
    case Opcode::multi_read:
      return decode_multi_read(reader, dialect, scratch, into);
    case Opcode::get_acl:
    case Opcode::get_znode:
    case Opcode::get_all_children_number:
      return decode_path(reader, false, into);
    case Opcode::sync:
    case Opcode::get_ephemerals:
      return decode_path(reader, true, into);
    case Opcode::delete_container:
      return Status::bad_arguments;  // Always refused, regardless of the body (protocol 3.17).
    case Opcode::check_watches:
    case Opcode::remove_watches:
      return decode_watcher(reader, into);
    case Opcode::add_watch:
      return decode_add_watch(reader, into);
    case Opcode::set_watches:
    case Opcode::set_watches2:
      scratch.paths.clear();
      return decode_set_watches(reader, opcode == Opcode::set_watches ? 3 : 5, scratch, into);
    case Opcode::auth:
      return decode_auth(reader, into);
    case Opcode::sasl:
      return decode_sasl(reader, into);
    case Opcode::reconfig:
      return decode_reconfig(reader, into);
    case Opcode::ping:
    case Opcode::who_am_i:
    case Opcode::close_session:
      into.emplace<EmptyRequest>();
      return Status::ok;
    default:
      break;
  }
  const bool is_added = dialect == Dialect::keeper && (opcode == Opcode::check || is_keeper_opcode(opcode));
  return is_added ? decode_keeper_request(reader, opcode, scratch, into) : Status::unimplemented;
}

}  // namespace

[[gnu::flatten]] std::optional<RequestHeader> decode_header(ByteView frame) {
  Reader reader(frame);
  RequestHeader header;
  header.xid = reader.read_int();
  header.type = reader.read_int();
  return reader.ok() ? std::optional(header) : std::nullopt;
}

std::optional<ConnectRequest> decode_connect(ByteView frame) {
  Reader reader(frame);
  ConnectRequest request;
  request.protocol_version = reader.read_int();
  request.last_zxid_seen = Zxid{reader.read_long()};
  request.timeout_ms = reader.read_int();
  request.session = SessionId{reader.read_long()};
  request.password = reader.read_buffer();
  if (!reader.ok()) {
    return std::nullopt;
  }
  if (reader.remaining() > 0) {
    request.read_only = reader.read_bool();
  }
  return request;
}

// With the frequent requests inlined, the reader stays in registers.
[[gnu::flatten]] tree::Status decode_request(Opcode opcode, ByteView body, DecodeScratch& scratch, Request& into,
                                             Dialect dialect) {
  Reader reader(body);
  scratch.acl_entries.clear();
  switch (opcode) {
    case Opcode::get_data:
    case Opcode::exists:
    case Opcode::get_children:
    case Opcode::get_children2:
      return decode_path_watch(reader, into);
    case Opcode::set_data:
      into.emplace<tree::SetData>(read_set_data(reader));
      return verdict(reader);
    case Opcode::create:
    case Opcode::create2:
    case Opcode::create_container:
    case Opcode::create_ttl:
      return decode_create(reader, opcode, scratch, into);
    case Opcode::remove:
      into.emplace<tree::Delete>(read_delete(reader));
      return verdict(reader);
    case Opcode::multi:
      return decode_multi(body, dialect, scratch, into);
    default:
      return decode_other(opcode, body, scratch, into, dialect);
  }
}

}  // namespace quorate::wire
