#pragma once

// The one table of operations (protocol 3.0).

#include <cstdint>
#include <span>
#include <string_view>

namespace quorate::wire {

enum class Opcode : std::int32_t {
  create = 1,
  remove = 2,
  exists = 3,
  get_data = 4,
  set_data = 5,
  get_acl = 6,
  set_acl = 7,
  get_children = 8,
  sync = 9,
  ping = 11,
  get_children2 = 12,
  check = 13,
  multi = 14,
  create2 = 15,
  reconfig = 16,
  check_watches = 17,
  remove_watches = 18,
  create_container = 19,
  delete_container = 20,
  create_ttl = 21,
  multi_read = 22,
  auth = 100,
  set_watches = 101,
  sasl = 102,
  get_ephemerals = 103,
  get_all_children_number = 104,
  set_watches2 = 105,
  add_watch = 106,
  who_am_i = 107,
  // ClickHouse Keeper's (KE-301 to KE-308).
  filtered_list = 500,
  check_not_exists = 501,
  create_if_not_exists = 502,
  remove_recursive = 503,
  check_stat = 504,
  try_remove = 505,
  list_with_data = 506,
  list_recursive = 507,
  // Quorate's own (H-401, H-506, S-225, U-202, U-205).
  get_changes = 7001,
  raise_counter = 7002,
  get_children_page = 7003,
  get_znode = 7004,
  import_znode = 7005,  // Only in a multi.
  create_session = -10,
  close_session = -11,
  error = -1,
};

enum class OpClass : std::uint8_t {
  write,       // Becomes a log entry.
  read,        // Answered from the local tree.
  barrier,     // sync
  local,       // Touches this server's watches only.
  session,     // ping
  connection,  // auth, sasl
  internal,    // The servers' own; the one that clients may name, deleteContainer, is always refused (3.17).
};

struct OpcodeInfo {
  Opcode opcode{};
  std::string_view name;        // As the protocol calls it: "getData".
  std::string_view short_name;  // As `cons` prints it: "GETD" (operations 2.6).
  OpClass op_class{};
  bool from_client = false;  // Accepted as a request of its own (protocol 2.5 step 7).
};

[[nodiscard]] std::span<const OpcodeInfo> opcode_table();
// The requests that only Quorate has.
[[nodiscard]] std::span<const OpcodeInfo> quorate_opcode_table();
// Null for a number that is in neither table.
[[nodiscard]] const OpcodeInfo* find_opcode(std::int32_t number);

// getChildren of this path returns the names in quorate_opcode_table(). No znode can have the path, so ZooKeeper and
// earlier releases answer NoNode, where an unknown opcode would cost the client its connection (H-407).
inline constexpr std::string_view extensions_path = "/zookeeper/./quorate";
// Further names in that list, each followed by a decimal number (U-201).
inline constexpr std::string_view feature_level_fact = "featureLevel=";
inline constexpr std::string_view request_bytes_fact = "maxRequestBytes=";

// Which operations are understood: ZooKeeper's alone, or ClickHouse Keeper's as well (spec/keeper-extensions.md).
// `guarded` is ZooKeeper's, with Keeper's checkStat in a multi (U-203). Only decode_request() takes it.
enum class Dialect : std::uint8_t { zookeeper, guarded, keeper };

// The requests that only Keeper's dialect accepts. One of them is ZooKeeper's check, outside a multi.
[[nodiscard]] std::span<const OpcodeInfo> keeper_opcode_table();
// Null for a number that the dialect does not have.
[[nodiscard]] const OpcodeInfo* find_opcode(std::int32_t number, Dialect dialect);

// Whether it is one of the opcodes that Keeper adds.
[[nodiscard]] constexpr bool is_keeper_opcode(Opcode opcode) {
  return opcode >= Opcode::filtered_list && opcode <= Opcode::list_recursive;
}

}  // namespace quorate::wire
