#pragma once

// ZooKeeper's protocol as a client speaks it (protocol 1 to 3): whole frames, length included.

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

// Of ZooKeeper's opcodes and ClickHouse Keeper's.
[[nodiscard]] const wire::OpcodeInfo& info_of(wire::Opcode opcode);

[[nodiscard]] std::string connect_frame(std::int32_t timeout_ms, const Credentials& credentials, Zxid last_seen);

// `body`: as the functions below make it; pings and closeSession have none.
[[nodiscard]] std::string request_frame(std::int32_t xid, wire::Opcode opcode, ByteView body = "");

// Whoever creates has said who it is. ACLs are open to everybody, and may name a guest besides, as "name:secret".
[[nodiscard]] std::string create_body(std::string_view path, ByteView data, tree::CreateMode mode,
                                      std::string_view guest = {});
// A znode that may go when it has not been changed for so long, and has no children.
[[nodiscard]] std::string create_ttl_body(std::string_view path, std::int64_t ttl_ms);
[[nodiscard]] std::string set_acl_body(std::string_view path, std::string_view guest, std::int32_t version);
[[nodiscard]] std::string set_data_body(std::string_view path, ByteView data, std::int32_t version);
[[nodiscard]] std::string delete_body(std::string_view path, std::int32_t version);
// getData, exists, getChildren.
[[nodiscard]] std::string read_body(std::string_view path, bool watch);
[[nodiscard]] std::string path_body(std::string_view path);
// Sets the data of each path, whatever its version; then nothing of that stands unless the first one had `version`
// before
// (-1: any).
[[nodiscard]] std::string multi_body(const std::vector<std::string>& paths, ByteView data, std::int32_t version);

// Who says it is super, and may change the members.
inline constexpr std::string_view operator_secret = "operator:password";
[[nodiscard]] std::string auth_body(std::string_view scheme, ByteView data);

// Other members (protocol 12.2): those who join and leave, or all of them; null_bytes: not said.
[[nodiscard]] std::string reconfig_body(ByteView joining, ByteView leaving, ByteView all, std::int64_t version);

// addWatch with its mode, removeWatches with the type of watcher.
[[nodiscard]] std::string watch_body(std::string_view path, std::int32_t mode);

struct WatchLists {
  std::vector<std::string> data;
  std::vector<std::string> exist;
  std::vector<std::string> child;
  std::vector<std::string> persistent;
  std::vector<std::string> recursive;

  // What setWatches cannot say.
  [[nodiscard]] bool need_second_form() const { return !persistent.empty() || !recursive.empty(); }
};
// Of setWatches, or of setWatches2 if it is needed.
[[nodiscard]] std::string set_watches_body(Zxid last_seen, const WatchLists& watches);

}  // namespace quorate::sim
