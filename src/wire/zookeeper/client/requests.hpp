#pragma once

// The client's half of the codec, outgoing: what wire/zookeeper/requests.hpp decodes (protocol 1.4, 2, 3). Nothing is
// validated here. A null view as data is sent as null.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "tree/common/types.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::wire {

struct Handshake {
  Zxid last_zxid_seen{};
  std::int32_t timeout_ms = 0;
  SessionId session{};  // 0 asks for a new one.
  ByteView password{};  // Empty: the zeros of a new session.
  bool accepts_read_only = false;
};

// These two append a whole frame, length included.
void append_connect_frame(std::string& out, const Handshake& handshake);
void append_request_frame(std::string& out, std::int32_t xid, Opcode opcode, ByteView body);

// The rest return the body behind the request header.

// importZnode, createContainer or createTTL where it is needed, otherwise create or create2, as `stat_in_reply` says.
[[nodiscard]] Opcode create_opcode(const tree::Create& create);
[[nodiscard]] std::string encode_create(const tree::Create& create);
[[nodiscard]] std::string encode_delete(std::string_view path, std::int32_t version);  // Also check, raiseCounter.
// A checkStat of these four fields, of which -1 matches any value.
[[nodiscard]] std::string encode_check_stat(std::string_view path, std::int64_t czxid, std::int64_t mzxid,
                                            std::int32_t aversion, std::int32_t cversion);
[[nodiscard]] std::string encode_set_data(std::string_view path, ByteView data, std::int32_t version);
[[nodiscard]] std::string encode_set_acl(std::string_view path, tree::AclView acl, std::int32_t version);
// exists, getData, getChildren and getChildren2. The last byte is the watch flag.
[[nodiscard]] std::string encode_read(std::string_view path, bool watch);
// getACL, sync, getAllChildrenNumber and getEphemerals.
[[nodiscard]] std::string encode_path(std::string_view path);
// addWatch with its mode; checkWatches and removeWatches with their type.
[[nodiscard]] std::string encode_watch(std::string_view path, std::int32_t mode_or_type);
[[nodiscard]] std::string encode_auth(std::string_view scheme, ByteView secret);
[[nodiscard]] std::string encode_reconfig(ByteView joining, ByteView leaving, ByteView members, std::int64_t version);

struct WatchPaths {
  std::span<const std::string> data{};
  std::span<const std::string> exist{};
  std::span<const std::string> child{};
  std::span<const std::string> persistent{};
  std::span<const std::string> recursive{};

  // The older form, where it is enough.
  [[nodiscard]] Opcode opcode() const {
    return persistent.empty() && recursive.empty() ? Opcode::set_watches : Opcode::set_watches2;
  }
};
[[nodiscard]] std::string encode_set_watches(Zxid last_zxid_seen, const WatchPaths& paths);

// Builds the body of a multi or a multiRead from the bodies of its operations.
class MultiEncoder {
 public:
  void add(Opcode opcode, ByteView body);
  [[nodiscard]] std::string finish();

 private:
  std::string body_;
};

}  // namespace quorate::wire
