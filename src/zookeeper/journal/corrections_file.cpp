#include "zookeeper/journal/corrections_file.hpp"

#include <fmt/format.h>
#include <memory>
#include <string>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::journal {
namespace {

constexpr std::size_t correction_bytes = 4 * sizeof(std::uint64_t);

std::string corrections_path(const JournalConfig& journal) {
  return fmt::format("{}/{:016x}.corrections", journal.directory, journal.cluster_high);
}

}  // namespace

Result<void> write_corrections(storage::Disk& disk, const JournalConfig& journal,
                               const tree::TimeCorrections& corrections) {
  std::string bytes;
  formats::Packer packer(bytes);
  for (const tree::TimeCorrection& each : corrections.all()) {
    for (const std::int64_t field : {raw(each.zxid), raw(each.at), raw(each.since), each.shift_ms}) {
      packer.write_fixed64(static_cast<std::uint64_t>(field));
    }
  }
  packer.write_fixed64(checksum(bytes, journal.cluster_low));
  const std::string path = corrections_path(journal);
  const Result<std::unique_ptr<storage::File>> file = disk.open(path + ".new", storage::Disk::Open::create_or_open);
  if (!file) {
    return std::unexpected(file.error());
  }
  if (auto emptied = (*file)->truncate(0); !emptied) {
    return emptied;
  }
  if (auto written = storage::write_durably(**file, 0, bytes); !written) {
    return written;
  }
  if (auto renamed = disk.rename(path + ".new", path); !renamed) {
    return renamed;
  }
  return disk.sync_directory(journal.directory);
}

Result<tree::TimeCorrections> read_corrections(storage::Disk& disk, const JournalConfig& journal) {
  const std::string path = corrections_path(journal);
  tree::TimeCorrections corrections;
  if (!disk.exists(path).value_or(true)) {
    return corrections;
  }
  std::string bytes((tree::TimeCorrections::count_max + 1) * correction_bytes, '\0');
  const Result<std::unique_ptr<storage::File>> file = disk.open(path, storage::Disk::Open::existing);
  const Result<std::size_t> size = file ? (*file)->read(0, bytes) : std::unexpected(file.error());
  if (!size) {
    return std::unexpected(size.error());
  }
  formats::Unpacker unpacker(ByteView(bytes).substr(0, *size));
  const auto read_field = [&unpacker] { return static_cast<std::int64_t>(unpacker.read_fixed64()); };
  bool is_valid = true;
  while (is_valid && unpacker.remaining() >= correction_bytes) {
    is_valid = corrections.add({.zxid = Zxid{read_field()},
                                .at = WallTime{read_field()},
                                .since = WallTime{read_field()},
                                .shift_ms = read_field()});
  }
  const std::uint64_t expected = checksum(ByteView(bytes).substr(0, unpacker.position()), journal.cluster_low);
  if (!is_valid || unpacker.read_fixed64() != expected || !unpacker.finished()) {
    return failure(ErrorCode::corrupt, path + " is damaged; use the journal of another server");
  }
  return corrections;
}

}  // namespace quorate::journal
