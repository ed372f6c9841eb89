#include "zookeeper/wire/disk/content_format.hpp"

#include <algorithm>
#include <array>

#include "zookeeper/wire/disk/snapshot_items.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::wire {

namespace {

Result<void> check_term_start(ByteView bytes, formats::EntryFacts& facts) {
  const Result<TermStart> start = decode_term_start(bytes);
  if (!start) {
    return std::unexpected(start.error());
  }
  facts.feature_level = start->feature_level;
  facts.has_leases = start->switches.leases;
  return {};
}

Result<void> check_extensions(const formats::SnapshotHeader& header) {
  const Result<SnapshotExtensions> decoded = decode_snapshot_extensions(header);
  return decoded ? Result<void>{} : std::unexpected(decoded.error());
}

Result<std::uint64_t> count_items(ByteView block) {
  return read_items(block, [](const tree::SnapshotItem&) { return Result<void>(); });
}

Result<WallTime> read_snapshot_time(ByteView first_block) {
  std::vector<tree::AclEntry> scratch;
  tree::SnapshotItem item;
  if (const Result<std::size_t> length = decode_item(first_block, scratch, item); !length) {
    return std::unexpected(length.error());
  }
  const auto* state = std::get_if<tree::StateImage>(&item);
  return state != nullptr ? Result<WallTime>(state->last_time)
                          : failure(ErrorCode::corrupt, "the first item is not the state");
}

// Besides sessions, these are the commands that a server derives from its settings.
bool is_dispensable(ByteView bytes) {
  using enum CommandKind;
  constexpr std::array kinds{abandoned, create_session, resume_session, expire_session, raise_level, widen_counters};
  std::vector<tree::Identity> scratch;
  const Result<Command> command = decode_command(bytes, scratch);
  return command && (command->kind == client_request ? command->opcode == Opcode::close_session
                                                     : std::ranges::count(kinds, command->kind) > 0);
}

}  // namespace

const formats::ContentFormat content_format{.check_term_start = check_term_start,
                                            .check_command = check_command,
                                            .check_header = check_extensions,
                                            .count_items = count_items,
                                            .read_time = read_snapshot_time,
                                            .is_dispensable = is_dispensable};

}  // namespace quorate::wire
