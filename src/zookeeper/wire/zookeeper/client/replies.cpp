#include "zookeeper/wire/zookeeper/client/replies.hpp"

#include <algorithm>
#include <utility>

#include "support/base/limits.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::wire {
namespace {

tree::Identity read_reply_identity(Reader& reader) {
  return tree::Identity{.scheme = reader.read_string(), .id = reader.read_string()};
}

// A null list is read as empty.
template <class T, class ReadOne>
void read_reply_list(Reader& reader, std::size_t element_bytes_min, std::vector<T>& into, ReadOne read_one) {
  const auto count = static_cast<std::size_t>(std::max(reader.read_count(element_bytes_min), 0));
  into.reserve(count);
  while (into.size() < count && reader.ok()) {
    into.push_back(read_one());
  }
}

void read_reply_acl(Reader& reader, ReplyFields& fields) {
  read_reply_list(reader, 12, fields.acl, [&] {
    return tree::AclEntry{.permissions = reader.read_int(), .identity = read_reply_identity(reader)};
  });
}

void read_reply_fields(Opcode opcode, Reader& reader, ReplyFields& fields) {
  switch (opcode) {
    case Opcode::create:
    case Opcode::sync:
      fields.path = reader.read_string();
      return;
    case Opcode::create2:
    case Opcode::create_container:
    case Opcode::create_ttl:
      fields.path = reader.read_string();
      break;
    case Opcode::get_data:
    case Opcode::reconfig:
      fields.data = reader.read_buffer();
      break;
    case Opcode::exists:
    case Opcode::set_data:
    case Opcode::set_acl:
    case Opcode::guarded_set_acl:
      break;
    case Opcode::get_acl:
      read_reply_acl(reader, fields);
      break;
    case Opcode::get_znode:
      fields.data = reader.read_buffer();
      read_reply_acl(reader, fields);
      fields.is_container = reader.read_bool();
      fields.ttl_ms = reader.read_long();
      break;
    case Opcode::get_children:
    case Opcode::get_children2:
    case Opcode::get_ephemerals:
      read_reply_list(reader, 4, fields.names, [&] { return reader.read_string(); });
      if (opcode != Opcode::get_children2) {
        return;
      }
      break;
    case Opcode::who_am_i:
      read_reply_list(reader, 8, fields.identities, [&] { return read_reply_identity(reader); });
      return;
    case Opcode::get_all_children_number:
    case Opcode::error:
      fields.number = reader.read_int();
      return;
    default:
      return;
  }
  fields.stat = read_stat(reader);
  if (opcode == Opcode::get_znode && reader.remaining() > 0) {
    fields.wide_counter = reader.read_long();
  }
}

}  // namespace

std::optional<SessionGrant> decode_session_grant(ByteView frame) {
  Reader reader(frame);
  (void)reader.read_int();  // The protocol's version.
  SessionGrant grant{
      .timeout_ms = reader.read_int(), .session = SessionId{reader.read_long()}, .password = reader.read_buffer()};
  grant.is_read_only = reader.remaining() > 0 && reader.read_bool();
  if (!reader.ok() || grant.password.size() != limits::password_bytes) {
    return std::nullopt;
  }
  return grant;
}

std::optional<ServerMessage> decode_server_message(ByteView frame) {
  if (frame.size() < ServerMessage::header_bytes) {
    return std::nullopt;
  }
  Reader reader(frame);
  return ServerMessage{.xid = reader.read_int(),
                       .zxid = Zxid{reader.read_long()},
                       .error = reader.read_int(),
                       .body = frame.substr(ServerMessage::header_bytes)};
}

std::optional<Notification> decode_notification(ByteView body) {
  Reader reader(body);
  const Notification event{.type = reader.read_int(), .state = reader.read_int(), .path = reader.read_string()};
  return reader.ok() ? std::optional(event) : std::nullopt;
}

std::optional<ReplyFields> decode_reply(Opcode opcode, ByteView body) {
  Reader reader(body);
  std::optional<ReplyFields> fields(std::in_place);
  read_reply_fields(opcode, reader, *fields);
  if (!reader.ok()) {
    fields.reset();
  }
  return fields;
}

std::optional<std::vector<MultiEntry>> decode_multi_reply(ByteView body, std::size_t entries_max) {
  Reader reader(body);
  std::vector<MultiEntry> entries;
  for (;;) {
    const auto opcode = static_cast<Opcode>(reader.read_int());
    const bool is_end = reader.read_bool();
    (void)reader.read_int();  // An error entry repeats its code in its body.
    if (!reader.ok() || (!is_end && entries.size() == entries_max)) {
      return std::nullopt;
    }
    if (is_end) {
      return entries;
    }
    entries.push_back(MultiEntry{.opcode = opcode});
    read_reply_fields(opcode, reader, entries.back().fields);
  }
}

}  // namespace quorate::wire
