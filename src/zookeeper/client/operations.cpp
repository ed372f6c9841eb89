#include "zookeeper/client/operations.hpp"

#include <utility>

#include "support/base/generic/collect.hpp"
#include "zookeeper/client/answers.hpp"
#include "zookeeper/client/hosts.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"
#include "zookeeper/wire/zookeeper/client/pages.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::client {
namespace {

using wire::Opcode;

ByteView never_null(ByteView data) {
  return is_null(data) ? empty_bytes : data;
}

ByteView null_if_empty(const std::string& text) {
  return text.empty() ? null_bytes : ByteView(text);
}

std::vector<tree::AclEntry> acl_views(const zk::Acl& acl) {
  return vector_of(acl, [](const zk::AclEntry& entry) {
    return tree::AclEntry{.permissions = entry.permissions, .identity = {.scheme = entry.scheme, .id = entry.id}};
  });
}

std::string_view read_level_name(zk::ReadLevel level) {
  return level == zk::ReadLevel::session ? "session" : level == zk::ReadLevel::lease ? "lease" : "linearizable";
}

std::string unwatched_read(std::string_view path) {
  return wire::encode_read(path, false);  // The session sets the flag when it sends the request.
}

}  // namespace

Operations::Operations(const zk::Options& options)
    : chroot_(parse_connect_string(options.servers).value_or(ConnectString{}).chroot),
      default_acl_(options.default_acl.empty() ? zk::Acl{zk::AclEntry{}} : options.default_acl),
      inherits_acls_(options.default_acl.empty()),
      request_bytes_max_(options.max_request_bytes),
      reply_bytes_max_(options.max_reply_bytes) {}

// Returns `path` with the chroot prepended. If the path is invalid, marks the request as refused.
std::string Operations::locate(Request& request, std::string_view path, bool is_sequential) const {
  request.chroot_bytes = chroot_.size();
  if (!(is_sequential ? tree::is_valid_path(std::string(path) + "0") : tree::is_valid_path(path))) {
    request.refuse(zk::Code::bad_arguments,
                   "\"" + std::string(path) +
                       "\" is not a valid path: it must start with a slash, must not end with one, and must not "
                       "contain control characters or a name that is empty, \".\" or \"..\"");
  }
  return path == "/" && !is_sequential && !chroot_.empty() ? chroot_ : chroot_ + std::string(path);
}

template <class Encode>
Request Operations::on_path(Opcode opcode, std::string_view path, Encode encode) const {
  Request request{.opcode = opcode};
  const bool is_as_given = chroot_.empty() && tree::is_valid_path(path);  // The usual case needs no copy.
  request.body = is_as_given ? encode(path) : encode(locate(request, path));
  return request;
}

std::string Operations::create_body(Request& request, std::string_view path, ByteView data,
                                    const zk::CreateOptions& how, bool with_stat, Opcode& opcode,
                                    const zk::Stat* imported) const {
  const auto mode = static_cast<tree::CreateMode>(how.mode);
  const std::string located = locate(request, path, tree::is_sequential(mode));
  if (tree::has_ttl(mode) != (how.ttl > zk::Duration::zero())) {
    request.refuse(zk::Code::bad_arguments,
                   std::string(path) + ": the TTL modes need a positive ttl, and the other modes take none");
  }
  const bool takes_default = how.acl.empty() || (!inherits_acls_ && is_inherited(how.acl));
  const std::vector<tree::AclEntry> acl = acl_views(takes_default ? default_acl_ : how.acl);
  tree::Stat stat;
  if (imported != nullptr) {
    stat = {.ctime = WallTime{imported->ctime}, .mtime = WallTime{imported->mtime}, .version = imported->version};
    request.is_extension = true;
  }
  const tree::Create create{.path = located,
                            .data = how.null_data ? null_bytes : never_null(data),
                            .acl = acl,
                            .mode = mode,
                            .ttl = how.ttl.count(),
                            .stat_in_reply = with_stat,
                            .imported = imported != nullptr ? &stat : nullptr};
  opcode = wire::create_opcode(create);
  return wire::encode_create(create);
}

Operation<zk::Created> Operations::create(std::string_view path, ByteView data, const zk::CreateOptions& how) const {
  Request request;
  request.body = create_body(request, path, data, how, true, request.opcode);
  return {std::move(request), answers::created};
}

Operation<void> Operations::remove(std::string_view path, std::int32_t version) const {
  return {on_path(Opcode::remove, path, [&](std::string_view at) { return wire::encode_delete(at, version); }),
          answers::nothing};
}

Operation<zk::Stat> Operations::set(std::string_view path, ByteView data, std::int32_t version) const {
  const auto encode = [&](std::string_view at) { return wire::encode_set_data(at, never_null(data), version); };
  return {on_path(Opcode::set_data, path, encode), answers::stat};
}

Operation<zk::Data> Operations::get(std::string_view path) const {
  return {on_path(Opcode::get_data, path, unwatched_read), answers::data};
}

Operation<std::optional<zk::Stat>> Operations::exists(std::string_view path) const {
  return {on_path(Opcode::exists, path, unwatched_read), answers::stat_if_any};
}

Operation<zk::Children> Operations::children(std::string_view path) const {
  return {on_path(Opcode::get_children2, path, unwatched_read), answers::children};
}

Operation<ReceivedPage> Operations::children_page(const ChildCursor& cursor) const {
  Request request = on_path(Opcode::get_children_page, cursor.path(), [&](std::string_view at) {
    return wire::encode_page_request(cursor.next_request(at, request_bytes_max_, reply_bytes_max_));
  });
  request.is_extension = true;
  if (cursor.is_complete()) {
    request.refuse(zk::Code::bad_arguments, cursor.path() + ": the listing is complete");
  }
  return {std::move(request), answers::children_page};
}

Operation<zk::NodeAcl> Operations::get_acl(std::string_view path) const {
  return {on_path(Opcode::get_acl, path, wire::encode_path), answers::acl};
}

Operation<zk::Stat> Operations::set_acl(std::string_view path, const zk::Acl& acl, std::int32_t version) const {
  const auto encode = [&](std::string_view at) { return wire::encode_set_acl(at, acl_views(acl), version); };
  return {on_path(Opcode::set_acl, path, encode), answers::stat};
}

Operation<zk::Stat> Operations::guarded_set_acl(const Guard& znode, const zk::Acl& acl) const {
  Operation<zk::Stat> operation = set_acl(znode.path, acl, znode.aversion);
  operation.request.opcode = Opcode::guarded_set_acl;
  wire::Writer(operation.request.body).write_long(znode.czxid);
  return operation;
}

Operation<std::vector<zk::OpResult>> Operations::multi(const std::vector<zk::Op>& operations,
                                                       const std::vector<Guard>& guards,
                                                       const std::vector<zk::Stat>& imported,
                                                       const std::vector<bool>& absent) const {
  Request request{.opcode = Opcode::multi};
  Request::Extras& extras = request.more();
  wire::MultiEncoder encoder;
  request.is_extension = !guards.empty();
  for (const Guard& guard : guards) {
    encoder.add(Opcode::check_stat, wire::encode_check_stat(locate(request, guard.path), guard.czxid, guard.mzxid,
                                                            guard.aversion, guard.cversion));
    extras.paths.push_back(guard.path);
  }
  std::size_t creates = 0;
  for (const zk::Op& operation : operations) {
    if (operation.kind == zk::Op::Kind::create) {
      Opcode opcode{};
      const zk::Stat* stat = imported.empty() ? nullptr : &imported.at(creates++);
      const std::string body =
          create_body(request, operation.path, operation.data, operation.options, false, opcode, stat);
      encoder.add(opcode, body);
    } else if (operation.kind == zk::Op::Kind::set) {
      const ByteView data = operation.options.null_data ? null_bytes : ByteView(operation.data);
      encoder.add(Opcode::set_data, wire::encode_set_data(locate(request, operation.path), data, operation.version));
    } else if (operation.kind == zk::Op::Kind::raise_counter) {
      const std::int64_t counter = operation.wide_counter != 0 ? operation.wide_counter : operation.counter;
      encoder.add(Opcode::raise_counter, wire::encode_raise_counter(locate(request, operation.path), counter));
      request.is_extension = true;
    } else if (!absent.empty() && absent.at(extras.paths.size() - guards.size())) {
      encoder.add(Opcode::check_not_exists, wire::encode_delete(locate(request, operation.path), zk::any_version));
      request.is_extension = true;
    } else {
      encoder.add(operation.kind == zk::Op::Kind::remove ? Opcode::remove : Opcode::check,
                  wire::encode_delete(locate(request, operation.path), operation.version));
    }
    if (extras.refusal && !extras.refusal->failed_operation) {
      extras.refusal->failed_operation = extras.paths.size();
    }
    extras.paths.push_back(operation.path);
  }
  request.body = encoder.finish();
  return {std::move(request), answers::multi};
}

Operation<std::vector<zk::Result<zk::ReadResult>>> Operations::multi_read(
    const std::vector<zk::ReadOp>& operations) const {
  Request request{.opcode = Opcode::multi_read};
  Request::Extras& extras = request.more();
  wire::MultiEncoder encoder;
  for (const zk::ReadOp& operation : operations) {
    encoder.add(operation.kind == zk::ReadOp::Kind::get ? Opcode::get_data : Opcode::get_children,
                unwatched_read(locate(request, operation.path)));
    extras.paths.push_back(operation.path);
  }
  request.body = encoder.finish();
  return {std::move(request), answers::multi_read};
}

Operation<void> Operations::sync(std::string_view path) const {
  return {on_path(Opcode::sync, path, wire::encode_path), answers::nothing};
}

Operation<Synced> Operations::timed_sync(std::string_view path) const {
  return {sync(path).request, answers::synced};
}

Operation<std::int32_t> Operations::count_descendants(std::string_view path) const {
  return {on_path(Opcode::get_all_children_number, path, wire::encode_path), answers::number};
}

Operation<std::vector<std::string>> Operations::ephemerals(std::string_view prefix) const {
  Request request{.opcode = Opcode::get_ephemerals};
  // A prefix may end in a slash, so it is validated like a sequential path.
  request.body = wire::encode_path(locate(request, prefix, true));
  return {std::move(request), answers::paths};
}

Operation<void> Operations::add_watch(std::string_view path, zk::WatchMode mode) const {
  const auto encode = [&](std::string_view at) { return wire::encode_watch(at, std::to_underlying(mode)); };
  return {on_path(Opcode::add_watch, path, encode), answers::nothing};
}

Operation<bool> Operations::check_watches(std::string_view path, zk::WatchType type) const {
  const auto encode = [&](std::string_view at) { return wire::encode_watch(at, std::to_underlying(type)); };
  return {on_path(Opcode::check_watches, path, encode), answers::has_watch};
}

Operation<void> Operations::remove_watches(std::string_view path, zk::WatchType type) const {
  const auto encode = [&](std::string_view at) { return wire::encode_watch(at, std::to_underlying(type)); };
  return {on_path(Opcode::remove_watches, path, encode), answers::nothing};
}

Operation<zk::ChangePage> Operations::changes(std::string_view path, const zk::ChangeQuery& query) const {
  const auto encode = [&](std::string_view at) { return wire::encode_changes_request(at, query); };
  Request request = on_path(Opcode::get_changes, path, encode);
  request.is_extension = true;
  if (query.max_bytes < 0 || (query.from && (query.from->zxid < 0 || query.from->ordinal < 0))) {
    request.refuse(zk::Code::bad_arguments, std::string(path) + ": a position and max_bytes cannot be negative");
  }
  return {std::move(request), answers::changes};
}

Operation<void> Operations::raise_counter(std::string_view path, std::int64_t counter) const {
  Request request = on_path(Opcode::raise_counter, path,
                            [&](std::string_view at) { return wire::encode_raise_counter(at, counter); });
  request.is_extension = true;
  return {std::move(request), answers::nothing};
}

Operation<WholeZnode> Operations::whole_znode(std::string_view path) const {
  Request request = on_path(Opcode::get_znode, path, wire::encode_path);
  request.is_extension = true;
  return {std::move(request), answers::whole_znode};
}

Operation<std::string> Operations::first_exposed(std::string_view from, std::string_view to) const {
  Request request{.opcode = Opcode::get_access, .is_extension = true};
  wire::Writer writer(request.body);
  writer.write_string(locate(request, from));
  writer.write_string(wire::copy_query_scheme);
  writer.write_string(locate(request, to));
  return {std::move(request), answers::path_if_any};
}

Operation<ServerFacts> Operations::server_facts() {
  return {Request{.opcode = Opcode::get_children, .body = unwatched_read(wire::extensions_path)},
          answers::server_facts};
}

Operation<std::vector<zk::Identity>> Operations::who_am_i() {
  return {Request{.opcode = Opcode::who_am_i}, answers::identities};
}

Operation<void> Operations::add_auth(const zk::Credential& credential) {
  return {Request{.opcode = Opcode::auth, .body = wire::encode_auth(credential.scheme, credential.secret)},
          answers::nothing};
}

std::vector<std::string> Operations::auth_bodies(const zk::Options& options) {
  std::vector<std::string> bodies;
  bodies.reserve(options.credentials.size() + 1);
  for (const zk::Credential& credential : options.credentials) {
    bodies.push_back(wire::encode_auth(credential.scheme, credential.secret));
  }
  if (options.read_level != zk::ReadLevel::server_default) {
    bodies.push_back(wire::encode_auth("quorate.read", read_level_name(options.read_level)));
  }
  return bodies;
}

Operation<zk::Data> Operations::get_config() {
  return {Request{.opcode = Opcode::get_data, .body = unwatched_read("/zookeeper/config")}, answers::data};
}

Operation<zk::Data> Operations::reconfig(const zk::Reconfig& change) {
  return {Request{.opcode = Opcode::reconfig,
                  .body = wire::encode_reconfig(null_if_empty(change.joining), null_if_empty(change.leaving),
                                                null_if_empty(change.members), change.from_version)},
          answers::data};
}

}  // namespace quorate::client
