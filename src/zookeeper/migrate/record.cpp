#include "zookeeper/migrate/record.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "replicated_log/formats/disk/founding_record.hpp"
#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"
#include "support/base/limits.hpp"

namespace quorate::migrate {

namespace {

constexpr std::string_view record_magic = "QUORATIM";
constexpr std::uint32_t record_version = 1;
constexpr std::size_t record_bytes_max = 64U << 10;
constexpr std::size_t record_checksum_bytes = 8;
constexpr std::uint8_t copy_version = 1;
constexpr std::uint8_t copy_with_groups_version = 2;
constexpr std::uint8_t loss_flag = 1;
constexpr std::uint8_t partial_flag = 2;

void pack_ids(formats::Packer& packer, const std::vector<NodeId>& ids) {
  packer.write_varint(ids.size());
  for (const NodeId id : ids) {
    packer.write_varint(encoded(id));
  }
}

std::vector<NodeId> unpack_ids(formats::Unpacker& unpacker) {
  std::vector<NodeId> ids(unpacker.read_varint_up_to(limits::servers_max));
  std::ranges::generate(ids, [&unpacker] { return NodeId{unpacker.read_varint()}; });
  if (!std::ranges::all_of(ids, is_server) || std::ranges::adjacent_find(ids, std::greater_equal()) != ids.end()) {
    unpacker.fail();
  }
  return ids;
}

std::optional<ImportRecord> unpack_record(formats::Unpacker& unpacker) {
  std::optional<Copy> copy = decode_copy(unpacker.read_sized());
  ImportRecord record{.copy = {},
                      .incarnation = {.high = unpacker.read_fixed64(), .low = unpacker.read_fixed64()},
                      .source = {.snapshots = unpacker.read_fixed64(), .logs = unpacker.read_fixed64()},
                      .decree = {}};
  paxos::Ballot accepted;
  record.decree = formats::unpack_decree(unpacker, accepted);
  const paxos::Durable& decree = record.decree;
  const bool values_are_copies =
      (!decree.accepted || decode_copy(decree.accepted->value.view())) && (!decree.chosen || record.origin());
  if (!copy || !unpacker.finished() || !values_are_copies || accepted > decree.promised) {
    return std::nullopt;
  }
  record.copy = std::move(*copy);
  return record;
}

}  // namespace

Blob encode_copy(const Copy& copy) {
  std::string out;
  formats::Packer packer(out);
  const bool has_groups = !copy.groups.empty() || !copy.recorded_groups.empty();
  packer.write_byte(has_groups ? copy_with_groups_version : copy_version);
  packer.write_varint(encoded(copy.server));
  packer.write_fixed64(copy.cluster.high);
  packer.write_fixed64(copy.cluster.low);
  packer.write_fixed32(copy.current_epoch);
  packer.write_zigzag(copy.last_zxid);
  packer.write_byte(static_cast<std::uint8_t>((copy.has_loss ? loss_flag : 0) | (copy.is_partial ? partial_flag : 0)));
  pack_ids(packer, copy.voters);
  pack_ids(packer, copy.recorded_voters);
  packer.write_varint(copy.marks.size());
  for (const Stamp& mark : copy.marks) {
    packer.write_zigzag(mark.zxid);
    packer.write_zigzag(mark.time);
  }
  if (has_groups) {
    formats::pack_groups(packer, copy.groups);
    formats::pack_groups(packer, copy.recorded_groups);
  }
  return Blob::adopt(std::move(out));
}

std::optional<Copy> decode_copy(ByteView bytes) {
  formats::Unpacker unpacker(bytes);
  const std::uint8_t version = unpacker.read_byte();
  Copy copy;
  copy.server = NodeId{unpacker.read_varint()};
  copy.cluster = {.high = unpacker.read_fixed64(), .low = unpacker.read_fixed64()};
  copy.current_epoch = unpacker.read_fixed32();
  copy.last_zxid = unpacker.read_zigzag();
  const std::uint8_t flags = unpacker.read_byte();
  copy.has_loss = (flags & loss_flag) != 0;
  copy.is_partial = (flags & partial_flag) != 0;
  copy.voters = unpack_ids(unpacker);
  copy.recorded_voters = unpack_ids(unpacker);
  copy.marks.resize(unpacker.read_varint_up_to(marks_max));
  for (Stamp& mark : copy.marks) {
    mark = {.zxid = unpacker.read_zigzag(), .time = unpacker.read_zigzag()};
  }
  if (version == copy_with_groups_version) {
    copy.groups = formats::unpack_groups(unpacker);
    copy.recorded_groups = formats::unpack_groups(unpacker);
  }
  const bool is_valid = (version == copy_version || !copy.groups.empty() || !copy.recorded_groups.empty()) &&
                        flags <= (loss_flag | partial_flag) && unpacker.finished() && is_server(copy.server) &&
                        copy.cluster != paxos::ClusterId{} && std::ranges::is_sorted(copy.marks, {}, &Stamp::zxid);
  return is_valid ? std::optional(std::move(copy)) : std::nullopt;
}

Blob encode_note(const Note& note) {
  std::string out(1, static_cast<char>(note.kind));
  if (note.kind != Note::Kind::member) {
    out += encode_copy(note.copy).view();
  }
  return Blob::adopt(std::move(out));
}

std::optional<Note> decode_note(ByteView bytes) {
  const Note::Kind kind{formats::Unpacker(bytes).read_byte()};
  if (kind == Note::Kind::member) {
    return Note{.kind = kind};
  }
  const bool has_copy = kind == Note::Kind::offer || kind == Note::Kind::decision;
  std::optional<Copy> copy = has_copy ? decode_copy(bytes.substr(1)) : std::nullopt;
  return copy ? std::optional(Note{.kind = kind, .copy = std::move(*copy)}) : std::nullopt;
}

std::optional<Copy> ImportRecord::origin() const {
  return decree.chosen ? decode_copy(decree.chosen->view()) : std::nullopt;
}

bool ImportRecord::is_origin() const {
  const std::optional<Copy> chosen = origin();
  return chosen && chosen->cluster == copy.cluster;
}

Result<std::optional<ImportRecord>> read_record(storage::Disk& disk, const std::string& data_directory) {
  const std::string path = data_directory + "/" + record_name;
  const Result<bool> exists = disk.exists(path);
  if (!exists || !*exists) {
    return exists ? Result<std::optional<ImportRecord>>(std::nullopt) : std::unexpected(exists.error());
  }
  std::string bytes(record_bytes_max, '\0');
  const auto file = disk.open(path, storage::Disk::Open::existing);
  const Result<std::size_t> got = file ? (*file)->read(0, bytes) : std::unexpected(file.error());
  if (!got) {
    return std::unexpected(got.error());
  }
  const ByteView content = ByteView(bytes).substr(0, *got - std::min(*got, record_checksum_bytes));
  formats::Unpacker unpacker(content);
  const bool is_whole = unpacker.read_raw(record_magic.size()) == record_magic &&
                        formats::Unpacker(ByteView(bytes).substr(content.size())).read_fixed64() == checksum(content);
  if (is_whole && unpacker.read_fixed32() > record_version) {
    return failure(ErrorCode::unsupported, path + " was written by a newer version: use a newer quorate");
  }
  std::optional<ImportRecord> record = is_whole ? unpack_record(unpacker) : std::nullopt;
  if (!record) {
    return failure(ErrorCode::corrupt, path +
                                           " is damaged. If this server has served as a member since the import, "
                                           "remove this file and version-2; if not, run quorate import --replace");
  }
  return record;
}

Result<void> write_record(storage::Disk& disk, const std::string& data_directory, const ImportRecord& record) {
  std::string out(record_magic);
  formats::Packer packer(out);
  packer.write_fixed32(record_version);
  packer.write_sized(encode_copy(record.copy).view());
  for (const std::uint64_t field :
       {record.incarnation.high, record.incarnation.low, record.source.snapshots, record.source.logs}) {
    packer.write_fixed64(field);
  }
  formats::pack_decree(packer, record.decree);
  packer.write_fixed64(checksum(out));
  const auto written = storage::write_whole_file(disk, data_directory, record_name, out);
  return written ? Result<void>{} : std::unexpected(written.error());
}

}  // namespace quorate::migrate
