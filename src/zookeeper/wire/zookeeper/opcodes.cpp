#include "zookeeper/wire/zookeeper/opcodes.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

namespace quorate::wire {

namespace {

// Ordered by number. `check` is valid only inside a multi. createSession and error are internal (protocol 3.21).
constexpr auto opcodes = std::to_array<OpcodeInfo>({
    {Opcode::create_session, "createSession", "SESS", OpClass::internal, false},
    {Opcode::close_session, "closeSession", "CLOS", OpClass::write, true},
    {Opcode::error, "error", "NA", OpClass::internal, false},
    {Opcode::create, "create", "CREA", OpClass::write, true},
    {Opcode::remove, "delete", "DELE", OpClass::write, true},
    {Opcode::exists, "exists", "EXIS", OpClass::read, true},
    {Opcode::get_data, "getData", "GETD", OpClass::read, true},
    {Opcode::set_data, "setData", "SETD", OpClass::write, true},
    {Opcode::get_acl, "getACL", "GETA", OpClass::read, true},
    {Opcode::set_acl, "setACL", "SETA", OpClass::write, true},
    {Opcode::get_children, "getChildren", "GETC", OpClass::read, true},
    {Opcode::sync, "sync", "SYNC", OpClass::barrier, true},
    {Opcode::ping, "ping", "PING", OpClass::session, true},
    {Opcode::get_children2, "getChildren2", "GETC", OpClass::read, true},
    {Opcode::check, "check", "CHEC", OpClass::write, false},
    {Opcode::multi, "multi", "MULT", OpClass::write, true},
    {Opcode::create2, "create2", "CREA", OpClass::write, true},
    {Opcode::reconfig, "reconfig", "RECO", OpClass::write, true},
    {Opcode::check_watches, "checkWatches", "CHKW", OpClass::read, true},
    {Opcode::remove_watches, "removeWatches", "REMW", OpClass::local, true},
    {Opcode::create_container, "createContainer", "CREA", OpClass::write, true},
    {Opcode::delete_container, "deleteContainer", "DELE", OpClass::internal, true},
    {Opcode::create_ttl, "createTTL", "CREA", OpClass::write, true},
    {Opcode::multi_read, "multiRead", "MLTR", OpClass::read, true},
    {Opcode::auth, "auth", "NA", OpClass::connection, true},
    {Opcode::set_watches, "setWatches", "SETW", OpClass::local, true},
    {Opcode::sasl, "sasl", "NA", OpClass::connection, true},
    {Opcode::get_ephemerals, "getEphemerals", "GETE", OpClass::read, true},
    {Opcode::get_all_children_number, "getAllChildrenNumber", "GETACN", OpClass::read, true},
    {Opcode::set_watches2, "setWatches2", "STW2", OpClass::local, true},
    {Opcode::add_watch, "addWatch", "ADDW", OpClass::local, true},
    {Opcode::who_am_i, "whoAmI", "HOMI", OpClass::read, true},
});

// A check outside a multi changes nothing, so it is a read (KE-309).
constexpr auto keeper_opcodes = std::to_array<OpcodeInfo>({
    {Opcode::check, "check", "CHEC", OpClass::read, true},
    {Opcode::filtered_list, "filteredList", "GETC", OpClass::read, true},
    {Opcode::check_not_exists, "checkNotExists", "CHEC", OpClass::read, true},
    {Opcode::create_if_not_exists, "createIfNotExists", "CREA", OpClass::write, true},
    {Opcode::remove_recursive, "removeRecursive", "DELE", OpClass::write, true},
    {Opcode::check_stat, "checkStat", "CHEC", OpClass::read, true},
    {Opcode::try_remove, "tryRemove", "DELE", OpClass::write, true},
    {Opcode::list_with_data, "filteredListWithStatsAndData", "GETC", OpClass::read, true},
    {Opcode::list_recursive, "listRecursive", "GETC", OpClass::read, true},
});

constexpr auto quorate_opcodes = std::to_array<OpcodeInfo>({
    {Opcode::get_changes, "getChanges", "GETCH", OpClass::read, true},
    {Opcode::raise_counter, "raiseCounter", "RAIS", OpClass::write, true},
    {Opcode::get_children_page, "getChildrenPage", "GETC", OpClass::read, true},
    {Opcode::get_znode, "getZnode", "GETD", OpClass::read, true},
    {Opcode::import_znode, "importZnode", "CREA", OpClass::write, false},
    {Opcode::change_access, "changeAccess", "SETAC", OpClass::write, true},
    {Opcode::get_access, "getAccess", "GETAC", OpClass::read, true},
    {Opcode::guarded_set_acl, "guardedSetACL", "SETA", OpClass::write, true},
});

constexpr std::int32_t lowest = -11;
constexpr std::int32_t highest = 107;

// Maps an opcode to its index in `opcodes` plus 1, or to 0 if it is unknown. This saves a search on every request.
constexpr auto positions = [] {
  std::array<std::uint8_t, static_cast<std::size_t>(highest - lowest + 1)> result{};
  for (std::size_t position = 0; position < opcodes.size(); ++position) {
    result.at(static_cast<std::size_t>(std::to_underlying(opcodes[position].opcode) - lowest)) =
        static_cast<std::uint8_t>(position + 1);
  }
  return result;
}();

}  // namespace

std::span<const OpcodeInfo> opcode_table() {
  return opcodes;
}

std::span<const OpcodeInfo> quorate_opcode_table() {
  return quorate_opcodes;
}

const OpcodeInfo* find_opcode(std::int32_t number) {
  if (number < lowest || number > highest) {
    const auto own = std::ranges::find(quorate_opcodes, Opcode{number}, &OpcodeInfo::opcode);
    return own == quorate_opcodes.end() ? nullptr : &*own;
  }
  const std::uint8_t position = positions[static_cast<std::size_t>(number - lowest)];
  return position == 0 ? nullptr : &opcodes[position - std::size_t{1}];
}

std::span<const OpcodeInfo> keeper_opcode_table() {
  return keeper_opcodes;
}

const OpcodeInfo* find_opcode(std::int32_t number, Dialect dialect) {
  const OpcodeInfo* info = find_opcode(number);
  if (dialect == Dialect::zookeeper || (info != nullptr && info->from_client)) {
    return info;
  }
  const auto added = std::ranges::find(keeper_opcodes, Opcode{number}, &OpcodeInfo::opcode);
  return added == keeper_opcodes.end() ? info : &*added;
}

}  // namespace quorate::wire
