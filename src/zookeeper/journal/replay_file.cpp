#include "zookeeper/journal/replay_file.hpp"

#include <memory>
#include <string_view>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"
#include "zookeeper/wire/disk/journal_format.hpp"

namespace quorate::journal {
namespace {

constexpr const char* replay_file_name = "replay";
constexpr std::string_view replay_file_magic = "QRP1";
constexpr std::size_t replay_file_bytes_max = 64U << 10;

std::optional<history::StoredReplayRules> decode_replay_rules(ByteView bytes) {
  formats::Unpacker unpacker(bytes);
  const bool has_magic = unpacker.read_raw(replay_file_magic.size()) == replay_file_magic;
  const std::uint64_t sum = unpacker.read_fixed64();
  if (!has_magic || !unpacker.ok() || sum != checksum(bytes.substr(unpacker.position()))) {
    return std::nullopt;
  }
  history::StoredReplayRules stored{.incarnation = unpacker.read_fixed64(),
                                    .start = unpacker.read_varint(),
                                    .rules = {.floor = unpacker.read_zigzag(), .is_off = unpacker.read_byte() != 0}};
  ByteView rest = unpacker.read_raw(unpacker.remaining());
  std::vector<std::string_view> excluded;
  if (!unpacker.ok() || !wire::take_journal_exclusions(rest, excluded)) {
    return std::nullopt;
  }
  stored.rules.excluded.assign(excluded.begin(), excluded.end());
  return stored;
}

}  // namespace

std::optional<history::StoredReplayRules> read_replay_rules(storage::Disk& disk, const std::string& directory) {
  const std::string path = directory + "/" + replay_file_name;
  const std::optional<std::string> bytes =
      storage::read_small_file(disk, path, replay_file_bytes_max).value_or(std::string());
  if (!bytes) {
    return std::nullopt;
  }
  return decode_replay_rules(*bytes).value_or(history::StoredReplayRules{.rules = {.is_off = true}});
}

Result<void> write_replay_rules(storage::Disk& disk, const std::string& directory,
                                const history::StoredReplayRules& stored) {
  std::string body;
  formats::Packer packer(body);
  packer.write_fixed64(stored.incarnation);
  packer.write_varint(stored.start);
  packer.write_zigzag(stored.rules.floor);
  packer.write_byte(stored.rules.is_off ? 1 : 0);
  wire::encode_journal_exclusions(body, stored.rules.excluded);
  std::string bytes(replay_file_magic);
  formats::Packer(bytes).write_fixed64(checksum(body));
  const Result<std::unique_ptr<storage::File>> written =
      storage::write_whole_file(disk, directory, replay_file_name, bytes + body);
  if (!written) {
    (void)disk.remove(directory + "/" + replay_file_name + ".tmp");  // Free the space, as the disk may be full.
    return std::unexpected(written.error());
  }
  return {};
}

void renew_replay_rules(storage::Disk& disk, const std::string& directory, const history::StoredReplayRules& present,
                        std::uint64_t last_run) {
  const std::optional<history::StoredReplayRules> earlier = read_replay_rules(disk, directory);
  if (earlier && earlier->are_current(present.incarnation, last_run)) {
    const history::ReplayGuard guard({.present = present, .earlier = earlier, .last_run = last_run});
    (void)write_replay_rules(disk, directory, guard.stored());
  }
}

}  // namespace quorate::journal
