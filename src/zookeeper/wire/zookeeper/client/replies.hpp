#pragma once

// The client's decoders for the replies of zookeeper/wire/zookeeper/replies.hpp (protocol 1.4, 2, 3, 7.2). Results are
// views into the input. Each decoder returns nothing for malformed input, and ignores trailing bytes.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::wire {

struct SessionGrant {
  std::int32_t timeout_ms = 0;
  SessionId session{};
  ByteView password{};
  bool is_read_only = false;

  // The session has expired, or the password is wrong.
  [[nodiscard]] bool is_refusal() const { return session == SessionId{} || timeout_ms <= 0; }
};

// A reply or a watch event.
struct ServerMessage {
  static constexpr std::size_t header_bytes = 16;
  static constexpr std::int32_t xid_of_event = -1;
  static constexpr std::int32_t xid_of_ping = -2;
  static constexpr std::int32_t xid_of_auth = -4;

  std::int32_t xid = 0;
  Zxid zxid{};
  std::int32_t error = 0;
  ByteView body{};
};

// These two take a frame without its length.
[[nodiscard]] std::optional<SessionGrant> decode_session_grant(ByteView frame);
[[nodiscard]] std::optional<ServerMessage> decode_server_message(ByteView frame);

// The remaining decoders take the body of a message whose error code is 0.

struct Notification {
  std::int32_t type = 0;  // A value of tree::EventType.
  std::int32_t state = 0;
  std::string_view path{};
};
[[nodiscard]] std::optional<Notification> decode_notification(ByteView body);

// The fields of any reply. Each operation sets only those that it returns.
struct ReplyFields {
  std::string_view path{};                   // create and its variants, sync
  ByteView data{};                           // getData, reconfig
  std::optional<tree::Stat> stat{};          // Every operation that returns a Stat
  std::vector<std::string_view> names{};     // getChildren, getChildren2, getEphemerals
  std::vector<tree::AclEntry> acl{};         // getACL
  std::vector<tree::Identity> identities{};  // whoAmI
  std::int32_t number = 0;                   // getAllChildrenNumber; the code of a multi's error entry
  bool is_container = false;                 // getZnode, which also has `data` and `acl`
  std::int64_t ttl_ms = 0;                   // getZnode
  std::int64_t wide_counter = 0;             // getZnode, if the counter is beyond 31 bits
};
// For every opcode but multi and multiRead.
[[nodiscard]] std::optional<ReplyFields> decode_reply(Opcode opcode, ByteView body);

struct MultiEntry {
  Opcode opcode{};  // Opcode::error if the operation failed or was rolled back. The code is in fields.number.
  ReplyFields fields{};
};
// Decodes a multi or multiRead reply. Returns nothing if it has more than `entries_max` entries.
[[nodiscard]] std::optional<std::vector<MultiEntry>> decode_multi_reply(ByteView body, std::size_t entries_max);

}  // namespace quorate::wire
