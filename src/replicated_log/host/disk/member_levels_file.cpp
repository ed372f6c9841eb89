#include "replicated_log/host/disk/member_levels_file.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::host {
namespace {

constexpr const char* member_levels_name = "member-levels";
constexpr std::string_view member_levels_magic = "QML1";
constexpr std::size_t member_levels_bytes_max = 64U << 10;  // This is enough for 1,400 members.

std::string encode_member_levels(const storage::Identity& own, std::span<const node::ReportedLevel> reports) {
  std::string body;
  formats::Packer packer(body);
  packer.write_fixed64(own.incarnation_high);
  packer.write_fixed64(own.starts);
  for (const node::ReportedLevel& report : reports) {
    packer.write_fixed64(raw(report.server));
    packer.write_fixed64(report.incarnation.high);
    packer.write_fixed64(report.incarnation.low);
    packer.write_varint(report.level);
    packer.write_varint(report.pin);
    packer.write_fixed64(report.birth);
  }
  std::string head(member_levels_magic);
  formats::Packer(head).write_fixed64(checksum(body));
  return head + body;
}

std::vector<node::ReportedLevel> decode_member_levels(ByteView bytes, const storage::Identity& own,
                                                      std::uint64_t last_run) {
  formats::Unpacker unpacker(bytes);
  const bool has_magic = unpacker.read_raw(member_levels_magic.size()) == member_levels_magic;
  const std::uint64_t sum = unpacker.read_fixed64();
  if (!has_magic || !unpacker.ok() || sum != checksum(bytes.substr(unpacker.position())) ||
      unpacker.read_fixed64() != own.incarnation_high || unpacker.read_fixed64() < last_run) {
    return {};
  }
  std::vector<node::ReportedLevel> reports;
  while (unpacker.ok() && unpacker.remaining() > 0) {
    reports.push_back({.server = NodeId{unpacker.read_fixed64()},
                       .incarnation = {.high = unpacker.read_fixed64(), .low = unpacker.read_fixed64()},
                       .level = static_cast<std::uint32_t>(unpacker.read_varint()),
                       .pin = static_cast<std::uint32_t>(unpacker.read_varint()),
                       .birth = unpacker.read_fixed64()});
  }
  return unpacker.ok() ? std::move(reports) : std::vector<node::ReportedLevel>();
}

// Returns an empty string if the file is missing or unreadable.
std::string stored_member_levels(const storage::DataDirectory& directory) {
  const std::string path = directory.paths().data + "/" + member_levels_name;
  return storage::read_small_file(directory.disk(), path, member_levels_bytes_max).value_or(std::nullopt).value_or("");
}

}  // namespace

Result<void> write_member_levels(const storage::DataDirectory& directory,
                                 std::span<const node::ReportedLevel> reports) {
  if (Result<void> is_in_place = directory.check_in_place(); !is_in_place) {
    return is_in_place;
  }
  const std::string bytes = encode_member_levels(directory.identity(), reports);
  if (bytes == stored_member_levels(directory)) {
    return {};
  }
  const auto written = storage::write_whole_file(directory.disk(), directory.paths().data, member_levels_name, bytes);
  if (!written) {
    (void)storage::remove_files(directory.disk(), directory.paths().data, member_levels_name);
    return std::unexpected(written.error());
  }
  return {};
}

std::vector<node::ReportedLevel> renew_member_levels(const storage::DataDirectory& directory, std::uint64_t last_run) {
  const std::string bytes = stored_member_levels(directory);
  std::vector<node::ReportedLevel> reports = decode_member_levels(bytes, directory.identity(), last_run);
  if (!reports.empty()) {
    (void)write_member_levels(directory, reports);  // The LevelWriter tries again, and logs a failure.
  }
  return reports;
}

}  // namespace quorate::host
