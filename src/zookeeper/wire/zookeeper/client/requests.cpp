#include "zookeeper/wire/zookeeper/client/requests.hpp"

#include <array>
#include <utility>

#include "support/base/limits.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::wire {
namespace {

// Starts a body with its path, and reserves space for `more` bytes so that it is allocated once.
std::string body_with_path(std::string_view path, std::size_t more) {
  std::string body;
  body.reserve(sizeof(std::int32_t) + path.size() + more);
  Writer(body).write_string(path);
  return body;
}

void write_request_acl(Writer& writer, tree::AclView acl) {
  writer.write_int(static_cast<std::int32_t>(acl.size()));
  for (const tree::AclEntry& entry : acl) {
    writer.write_int(entry.permissions);
    writer.write_string(entry.identity.scheme);
    writer.write_string(entry.identity.id);
  }
}

void write_watched_paths(Writer& writer, std::span<const std::string> paths) {
  writer.write_int(static_cast<std::int32_t>(paths.size()));
  for (const std::string& path : paths) {
    writer.write_string(path);
  }
}

void write_operation_header(std::string& out, Opcode opcode, bool is_last) {
  Writer writer(out);
  writer.write_int(std::to_underlying(opcode));
  writer.write_bool(is_last);
  writer.write_int(-1);
}

}  // namespace

void append_connect_frame(std::string& out, const Handshake& handshake) {
  constexpr std::array<char, limits::password_bytes> zeros{};
  Writer writer(out);
  const std::size_t frame = writer.begin_frame();
  writer.write_int(0);  // The protocol's version.
  writer.write_long(raw(handshake.last_zxid_seen));
  writer.write_int(handshake.timeout_ms);
  writer.write_long(raw(handshake.session));
  writer.write_buffer(handshake.password.empty() ? ByteView(zeros.data(), zeros.size()) : handshake.password);
  writer.write_bool(handshake.accepts_read_only);
  writer.end_frame(frame);
}

void append_request_frame(std::string& out, std::int32_t xid, Opcode opcode, ByteView body) {
  constexpr std::size_t header_bytes = 8;
  append_filled(out, sizeof(std::int32_t) + header_bytes + body.size(), [&](char* at) {
    at = put_big(at, static_cast<std::int32_t>(header_bytes + body.size()));
    at = put_big(at, xid);
    at = put_big(at, std::to_underlying(opcode));
    put_bytes(at, body);
  });
}

Opcode create_opcode(const tree::Create& create) {
  if (create.imported != nullptr) {
    return Opcode::import_znode;
  }
  if (tree::has_ttl(create.mode)) {
    return Opcode::create_ttl;
  }
  if (tree::is_container(create.mode)) {
    return Opcode::create_container;
  }
  return create.stat_in_reply ? Opcode::create2 : Opcode::create;
}

std::string encode_create(const tree::Create& create) {
  std::string body = body_with_path(create.path, create.data.size() + 48);
  Writer writer(body);
  writer.write_buffer(create.data);
  write_request_acl(writer, create.acl);
  writer.write_int(std::to_underlying(create.mode));
  if (tree::has_ttl(create.mode) || create.imported != nullptr) {
    writer.write_long(create.ttl);
  }
  if (create.imported != nullptr) {
    writer.write_long(raw(create.imported->ctime));
    writer.write_long(raw(create.imported->mtime));
    writer.write_int(create.imported->version);
  }
  return body;
}

std::string encode_delete(std::string_view path, std::int32_t version) {
  std::string body = body_with_path(path, sizeof version);
  Writer(body).write_int(version);
  return body;
}

std::string encode_raise_counter(std::string_view path, std::int64_t counter) {
  if (counter <= INT32_MAX) {
    return encode_delete(path, counter < 0 ? -1 : static_cast<std::int32_t>(counter));
  }
  std::string body = encode_delete(path, wide_counter_mark);
  Writer(body).write_long(counter);
  return body;
}

std::string encode_check_stat(std::string_view path, std::int64_t czxid, std::int64_t mzxid, std::int32_t aversion,
                              std::int32_t cversion) {
  constexpr std::int32_t any = -1;
  std::string body = encode_delete(path, any);
  Writer writer(body);
  writer.write_long(czxid);
  writer.write_long(mzxid);
  writer.write_long(any);  // ctime
  writer.write_long(any);  // mtime
  writer.write_int(any);   // version
  writer.write_int(cversion);
  writer.write_int(aversion);
  writer.write_long(any);  // ephemeralOwner
  writer.write_int(any);   // dataLength
  writer.write_int(any);   // numChildren
  writer.write_long(any);  // pzxid
  return body;
}

std::string encode_set_data(std::string_view path, ByteView data, std::int32_t version) {
  std::string body = body_with_path(path, data.size() + 8);
  Writer writer(body);
  writer.write_buffer(data);
  writer.write_int(version);
  return body;
}

std::string encode_set_acl(std::string_view path, tree::AclView acl, std::int32_t version) {
  std::string body = body_with_path(path, 0);
  Writer writer(body);
  write_request_acl(writer, acl);
  writer.write_int(version);
  return body;
}

std::string encode_read(std::string_view path, bool watch) {
  std::string body = body_with_path(path, 1);
  Writer(body).write_bool(watch);
  return body;
}

std::string encode_path(std::string_view path) {
  return body_with_path(path, 0);
}

std::string encode_watch(std::string_view path, std::int32_t mode_or_type) {
  std::string body = body_with_path(path, sizeof mode_or_type);
  Writer(body).write_int(mode_or_type);
  return body;
}

std::string encode_auth(std::string_view scheme, ByteView secret) {
  std::string body;
  Writer writer(body);
  writer.write_int(0);  // The auth type field, which servers ignore.
  writer.write_string(scheme);
  writer.write_buffer(secret);
  return body;
}

std::string encode_reconfig(ByteView joining, ByteView leaving, ByteView members, std::int64_t version) {
  std::string body;
  Writer writer(body);
  writer.write_buffer(joining);
  writer.write_buffer(leaving);
  writer.write_buffer(members);
  writer.write_long(version);
  return body;
}

std::string encode_set_watches(Zxid last_zxid_seen, const WatchPaths& paths) {
  std::string body;
  Writer writer(body);
  writer.write_long(raw(last_zxid_seen));
  write_watched_paths(writer, paths.data);
  write_watched_paths(writer, paths.exist);
  write_watched_paths(writer, paths.child);
  if (paths.opcode() == Opcode::set_watches2) {
    write_watched_paths(writer, paths.persistent);
    write_watched_paths(writer, paths.recursive);
  }
  return body;
}

void MultiEncoder::add(Opcode opcode, ByteView body) {
  write_operation_header(body_, opcode, false);
  body_.append(body);
}

std::string MultiEncoder::finish() {
  write_operation_header(body_, Opcode::error, true);
  return std::exchange(body_, {});
}

}  // namespace quorate::wire
