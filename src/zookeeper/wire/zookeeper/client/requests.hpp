#pragma once

// The client's encoders for the requests of zookeeper/wire/zookeeper/requests.hpp (protocol 1.4, 2, 3). They validate
// nothing. Data given as a null view is sent as null.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::wire {

struct Handshake {
  Zxid last_zxid_seen{};
  std::int32_t timeout_ms = 0;
  SessionId session{};  // 0 asks for a new session.
  ByteView password{};  // If empty, zeros are sent, as a new session requires.
  bool accepts_read_only = false;
};

// These two append a whole frame, length included.
void append_connect_frame(std::string& out, const Handshake& handshake);
void append_request_frame(std::string& out, std::int32_t xid, Opcode opcode, ByteView body);

// The remaining encoders return the body that follows the request header.

// Returns importZnode, createTTL or createContainer if the create needs it. Otherwise returns create2 if
// `stat_in_reply` is set, and create if not.
[[nodiscard]] Opcode create_opcode(const tree::Create& create);
[[nodiscard]] std::string encode_create(const tree::Create& create);
[[nodiscard]] std::string encode_delete(std::string_view path, std::int32_t version);  // Also check.
[[nodiscard]] std::string encode_raise_counter(std::string_view path, std::int64_t counter);
// Encodes a checkStat that compares only these four fields. A value of -1 matches anything.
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

  // Returns the older setWatches unless there are persistent watches.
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
