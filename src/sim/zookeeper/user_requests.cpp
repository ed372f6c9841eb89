#include "sim/zookeeper/user_requests.hpp"

#include <utility>

#include "wire/jute.hpp"

namespace quorate::sim {
namespace {

std::string framed(ByteView payload) {
  std::string frame;
  wire::Writer(frame).write_buffer(payload);
  return frame;
}

void write_acl_entry(wire::Writer& writer, std::string_view scheme, std::string_view id) {
  writer.write_int(tree::permission::all);
  writer.write_string(scheme);
  writer.write_string(id);
}

// Open to everybody. That its creator is named besides makes the entry's credentials a part of the state.
void write_open_acl(wire::Writer& writer, std::string_view guest) {
  writer.write_int(guest.empty() ? 2 : 3);
  write_acl_entry(writer, "world", "anyone");
  write_acl_entry(writer, "auth", "");
  if (!guest.empty()) {
    write_acl_entry(writer, "digest", guest);
  }
}

void write_list(wire::Writer& writer, const std::vector<std::string>& values) {
  writer.write_int(static_cast<std::int32_t>(values.size()));
  for (const std::string& value : values) {
    writer.write_string(value);
  }
}

void write_set_data(wire::Writer& writer, std::string_view path, ByteView data, std::int32_t version) {
  writer.write_string(path);
  writer.write_buffer(data);
  writer.write_int(version);
}

}  // namespace

std::string connect_frame(std::int32_t timeout_ms, const Credentials& credentials, Zxid last_seen) {
  std::string body;
  wire::Writer writer(body);
  writer.write_int(0);
  writer.write_long(raw(last_seen));
  writer.write_int(timeout_ms);
  writer.write_long(raw(credentials.session));
  writer.write_buffer(credentials.password);
  writer.write_bool(false);
  return framed(body);
}

std::string request_frame(std::int32_t xid, wire::Opcode opcode, ByteView body) {
  std::string payload;
  wire::Writer writer(payload);
  writer.write_int(xid);
  writer.write_int(std::to_underlying(opcode));
  payload.append(body);
  return framed(payload);
}

std::string create_body(std::string_view path, ByteView data, tree::CreateMode mode, std::string_view guest) {
  std::string body;
  wire::Writer writer(body);
  writer.write_string(path);
  writer.write_buffer(data);
  write_open_acl(writer, guest);
  writer.write_int(std::to_underlying(mode));
  return body;
}

std::string create_ttl_body(std::string_view path, std::int64_t ttl_ms) {
  std::string body = create_body(path, "", tree::CreateMode::persistent_ttl);
  wire::Writer(body).write_long(ttl_ms);
  return body;
}

std::string set_acl_body(std::string_view path, std::string_view guest, std::int32_t version) {
  std::string body;
  wire::Writer writer(body);
  writer.write_string(path);
  write_open_acl(writer, guest);
  writer.write_int(version);
  return body;
}

std::string set_data_body(std::string_view path, ByteView data, std::int32_t version) {
  std::string body;
  wire::Writer writer(body);
  write_set_data(writer, path, data, version);
  return body;
}

std::string delete_body(std::string_view path, std::int32_t version) {
  std::string body;
  wire::Writer writer(body);
  writer.write_string(path);
  writer.write_int(version);
  return body;
}

std::string read_body(std::string_view path, bool watch) {
  std::string body;
  wire::Writer writer(body);
  writer.write_string(path);
  writer.write_bool(watch);
  return body;
}

std::string reconfig_body(ByteView joining, ByteView leaving, ByteView all, std::int64_t version) {
  std::string body;
  wire::Writer writer(body);
  writer.write_buffer(joining);
  writer.write_buffer(leaving);
  writer.write_buffer(all);
  writer.write_long(version);
  return body;
}

std::string watch_body(std::string_view path, std::int32_t mode) {
  std::string body;
  wire::Writer writer(body);
  writer.write_string(path);
  writer.write_int(mode);
  return body;
}

std::string path_body(std::string_view path) {
  std::string body;
  wire::Writer(body).write_string(path);
  return body;
}

std::string multi_body(const std::vector<std::string>& paths, ByteView data, std::int32_t version) {
  std::string body;
  wire::Writer writer(body);
  for (const std::string& path : paths) {
    writer.write_int(std::to_underlying(wire::Opcode::set_data));
    writer.write_bool(false);
    writer.write_int(-1);
    write_set_data(writer, path, data, -1);
  }
  if (version >= 0) {
    writer.write_int(std::to_underlying(wire::Opcode::check));
    writer.write_bool(false);
    writer.write_int(-1);
    writer.write_string(paths.front());
    writer.write_int(version + 1);
  }
  writer.write_int(-1);
  writer.write_bool(true);
  writer.write_int(-1);
  return body;
}

std::string auth_body(std::string_view scheme, ByteView data) {
  std::string body;
  wire::Writer writer(body);
  writer.write_int(0);
  writer.write_string(scheme);
  writer.write_buffer(data);
  return body;
}

std::string set_watches_body(Zxid last_seen, const WatchLists& watches) {
  std::string body;
  wire::Writer writer(body);
  writer.write_long(raw(last_seen));
  write_list(writer, watches.data);
  write_list(writer, watches.exist);
  write_list(writer, watches.child);
  if (watches.need_second_form()) {
    write_list(writer, watches.persistent);
    write_list(writer, watches.recursive);
  }
  return body;
}

}  // namespace quorate::sim
