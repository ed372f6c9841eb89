#pragma once

// Encodes a client's requests in ZooKeeper's protocol (protocol 1 to 3). Frames include their length prefix.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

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

// The body of a create request. The ACL is open to everybody, with an extra digest entry for `guest` ("name:secret") if
// that is given. It also has an "auth" entry, so the client must have authenticated.
[[nodiscard]] std::string create_body(std::string_view path, ByteView data, tree::CreateMode mode,
                                      std::string_view guest = {});
// The body of a request that creates a TTL znode. The znode expires once it is childless and unchanged for `ttl_ms`.
[[nodiscard]] std::string create_ttl_body(std::string_view path, std::int64_t ttl_ms);
[[nodiscard]] std::string set_acl_body(std::string_view path, std::string_view guest, std::int32_t version);
[[nodiscard]] std::string set_data_body(std::string_view path, ByteView data, std::int32_t version);
[[nodiscard]] std::string delete_body(std::string_view path, std::int32_t version);
// The body of a getData, exists or getChildren request.
[[nodiscard]] std::string read_body(std::string_view path, bool watch);
[[nodiscard]] std::string path_body(std::string_view path);
// The body of a multi that sets the data of each path. Unless `version` is -1, a final check operation makes the multi
// fail if the first znode was not at `version` beforehand.
[[nodiscard]] std::string multi_body(const std::vector<std::string>& paths, ByteView data, std::int32_t version);

// The superuser's credentials, which a client needs for reconfig.
inline constexpr std::string_view operator_secret = "operator:password";
[[nodiscard]] std::string auth_body(std::string_view scheme, ByteView data);

// For an incremental reconfig, pass `joining` and `leaving`. For a full member list, pass `all` (protocol 12.2). Pass
// null_bytes for the unused arguments.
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
