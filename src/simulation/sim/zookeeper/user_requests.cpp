#include "simulation/sim/zookeeper/user_requests.hpp"

#include <utility>

#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::sim {
namespace {

// Returns an ACL that is open to everybody. The server expands its "auth" entry to the client's identities, which tests
// that the log entry carries those identities to every replica.
std::vector<tree::AclEntry> open_acl_with(std::string_view guest) {
  std::vector<tree::AclEntry> acl{{tree::permission::all, {"world", "anyone"}}, {tree::permission::all, {"auth", ""}}};
  if (!guest.empty()) {
    acl.push_back({tree::permission::all, {"digest", guest}});
  }
  return acl;
}

}  // namespace

const wire::OpcodeInfo& info_of(wire::Opcode opcode) {
  return *wire::find_opcode(std::to_underlying(opcode), wire::Dialect::keeper);
}

std::string connect_frame(std::int32_t timeout_ms, const Credentials& credentials, Zxid last_seen) {
  std::string frame;
  wire::append_connect_frame(frame, {.last_zxid_seen = last_seen,
                                     .timeout_ms = timeout_ms,
                                     .session = credentials.session,
                                     .password = credentials.password});
  return frame;
}

std::string request_frame(std::int32_t xid, wire::Opcode opcode, ByteView body) {
  std::string frame;
  wire::append_request_frame(frame, xid, opcode, body);
  return frame;
}

std::string create_body(std::string_view path, ByteView data, tree::CreateMode mode, std::string_view guest) {
  return wire::encode_create({.path = path, .data = data, .acl = open_acl_with(guest), .mode = mode});
}

std::string create_ttl_body(std::string_view path, std::int64_t ttl_ms) {
  return wire::encode_create(
      {.path = path, .data = "", .acl = open_acl_with({}), .mode = tree::CreateMode::persistent_ttl, .ttl = ttl_ms});
}

std::string set_acl_body(std::string_view path, std::string_view guest, std::int32_t version) {
  return wire::encode_set_acl(path, open_acl_with(guest), version);
}

std::string set_data_body(std::string_view path, ByteView data, std::int32_t version) {
  return wire::encode_set_data(path, data, version);
}

std::string delete_body(std::string_view path, std::int32_t version) {
  return wire::encode_delete(path, version);
}

std::string read_body(std::string_view path, bool watch) {
  return wire::encode_read(path, watch);
}

std::string reconfig_body(ByteView joining, ByteView leaving, ByteView all, std::int64_t version) {
  return wire::encode_reconfig(joining, leaving, all, version);
}

std::string watch_body(std::string_view path, std::int32_t mode) {
  return wire::encode_watch(path, mode);
}

std::string path_body(std::string_view path) {
  return wire::encode_path(path);
}

std::string multi_body(const std::vector<std::string>& paths, ByteView data, std::int32_t version) {
  wire::MultiEncoder multi;
  for (const std::string& path : paths) {
    multi.add(wire::Opcode::set_data, wire::encode_set_data(path, data, -1));
  }
  if (version >= 0) {
    multi.add(wire::Opcode::check, wire::encode_delete(paths.front(), version + 1));
  }
  return multi.finish();
}

std::string auth_body(std::string_view scheme, ByteView data) {
  return wire::encode_auth(scheme, data);
}

std::string set_watches_body(Zxid last_seen, const WatchLists& watches) {
  return wire::encode_set_watches(last_seen,
                                  {watches.data, watches.exist, watches.child, watches.persistent, watches.recursive});
}

}  // namespace quorate::sim
