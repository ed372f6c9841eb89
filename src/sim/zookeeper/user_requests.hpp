#pragma once

// Encodes a client's requests in ZooKeeper's protocol (protocol 1 to 3). Frames include their length prefix.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "tree/common/types.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

struct Credentials {
  SessionId session{};
  std::string password = std::string(16, '\0');
};

// Looks up an opcode of ZooKeeper or of ClickHouse Keeper.
[[nodiscard]] const wire::OpcodeInfo& info_of(wire::Opcode opcode);

[[nodiscard]] std::string connect_frame(std::int32_t timeout_ms, const Credentials& credentials, Zxid last_seen);

// `body` comes from one of the functions below. It is empty for ping and closeSession.
[[nodiscard]] std::string request_frame(std::int32_t xid, wire::Opcode opcode, ByteView body = "");

// The client must have authenticated. The ACL is open to everybody, and also names `guest` ("name:secret") if given.
[[nodiscard]] std::string create_body(std::string_view path, ByteView data, tree::CreateMode mode,
                                      std::string_view guest = {});
// Creates a TTL znode, which may be deleted once it has no children and has been unchanged for `ttl_ms`.
[[nodiscard]] std::string create_ttl_body(std::string_view path, std::int64_t ttl_ms);
[[nodiscard]] std::string set_acl_body(std::string_view path, std::string_view guest, std::int32_t version);
[[nodiscard]] std::string set_data_body(std::string_view path, ByteView data, std::int32_t version);
[[nodiscard]] std::string delete_body(std::string_view path, std::int32_t version);
// The body of a getData, exists or getChildren request.
[[nodiscard]] std::string read_body(std::string_view path, bool watch);
[[nodiscard]] std::string path_body(std::string_view path);
// A multi that sets the data of each path. Unless `version` is -1, it ends with a check that rolls everything back if
// the first path did not have that version before the multi.
[[nodiscard]] std::string multi_body(const std::vector<std::string>& paths, ByteView data, std::int32_t version);

// The superuser's credentials, which a client needs for reconfig.
inline constexpr std::string_view operator_secret = "operator:password";
[[nodiscard]] std::string auth_body(std::string_view scheme, ByteView data);

// Pass either `joining` and `leaving`, or `all` members (protocol 12.2). null_bytes omits an argument.
[[nodiscard]] std::string reconfig_body(ByteView joining, ByteView leaving, ByteView all, std::int64_t version);

// The body of addWatch or removeWatches. For removeWatches, `mode` is the watcher type.
[[nodiscard]] std::string watch_body(std::string_view path, std::int32_t mode);

struct WatchLists {
  std::vector<std::string> data;
  std::vector<std::string> exist;
  std::vector<std::string> child;
  std::vector<std::string> persistent;
  std::vector<std::string> recursive;

  // Returns whether setWatches2 is needed, because setWatches cannot carry persistent watches.
  [[nodiscard]] bool need_second_form() const { return !persistent.empty() || !recursive.empty(); }
};
// The body of setWatches, or of setWatches2 if need_second_form() is true.
[[nodiscard]] std::string set_watches_body(Zxid last_seen, const WatchLists& watches);

}  // namespace quorate::sim
