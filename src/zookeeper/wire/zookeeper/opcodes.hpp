#pragma once

// The table of operations (protocol 3.0).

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
  // ClickHouse Keeper's extensions (KE-301 to KE-308).
  filtered_list = 500,
  check_not_exists = 501,
  create_if_not_exists = 502,
  remove_recursive = 503,
  check_stat = 504,
  try_remove = 505,
  list_with_data = 506,
  list_recursive = 507,
  // Quorate's extensions (H-401, H-506, S-225, U-202, U-205, U-206, A-301, A-304).
  get_changes = 7001,
  raise_counter = 7002,
  get_children_page = 7003,
  get_znode = 7004,
  import_znode = 7005,  // Only in a multi.
  change_access = 7006,
  get_access = 7007,
  guarded_set_acl = 7008,
  transaction_plan = 7009,  // Only as the first element of a multi (W-110).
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
  internal,    // Used only by servers. A client's deleteContainer is recognised, but always refused (3.17).
};

struct OpcodeInfo {
  Opcode opcode{};
  std::string_view name;        // The protocol's name, such as "getData".
  std::string_view short_name;  // The name that `cons` prints, such as "GETD" (operations 2.6).
  OpClass op_class{};
  bool from_client = false;  // A client may send it as a standalone request (protocol 2.5 step 7).
};

[[nodiscard]] std::span<const OpcodeInfo> opcode_table();
// The requests that only Quorate has.
[[nodiscard]] std::span<const OpcodeInfo> quorate_opcode_table();
// Null for a number that is in neither table.
[[nodiscard]] const OpcodeInfo* find_opcode(std::int32_t number);

// Clients discover Quorate's extensions by calling getChildren on this path, which returns the names in
// quorate_opcode_table(). No znode can have this path, so ZooKeeper and earlier releases answer NoNode. Probing with an
// unknown opcode would instead get the client disconnected (H-407).
inline constexpr std::string_view extensions_path = "/zookeeper/./quorate";
// The children of extensions_path also include these names, each followed by a decimal number (U-201).
inline constexpr std::string_view feature_level_fact = "featureLevel=";
inline constexpr std::string_view request_bytes_fact = "maxRequestBytes=";
// While members keep the feature level from rising, one fact has this name, the level, a space and the reason.
inline constexpr std::string_view level_limit_fact = "levelLimit=";
// This name is among them if the cluster's sequence counters are wide (S-250).
inline constexpr std::string_view wide_counters_fact = "sequenceCounterBits=64";
// In place of the counter of a raiseCounter, this says that a `long` above 2^31 - 1 follows.
inline constexpr std::int32_t wide_counter_mark = INT32_MIN;

// The set of accepted operations. `keeper` adds those of ClickHouse Keeper (spec/keeper-extensions.md). `guarded` adds
// only Keeper's checks (U-203) and a plan (W-110) inside a multi, and may be passed only to decode_request().
enum class Dialect : std::uint8_t { zookeeper, guarded, keeper };

// The requests that only Keeper's dialect accepts. They include a standalone `check`.
[[nodiscard]] std::span<const OpcodeInfo> keeper_opcode_table();
// Null for a number that the dialect does not have.
[[nodiscard]] const OpcodeInfo* find_opcode(std::int32_t number, Dialect dialect);

// Whether it is one of the opcodes that Keeper adds.
[[nodiscard]] constexpr bool is_keeper_opcode(Opcode opcode) {
  return opcode >= Opcode::filtered_list && opcode <= Opcode::list_recursive;
}

}  // namespace quorate::wire
