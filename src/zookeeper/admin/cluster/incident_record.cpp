#include "zookeeper/admin/cluster/incident_record.hpp"

#include <string_view>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"
#include "zookeeper/admin/cluster/field_codec.hpp"

namespace quorate::admin {
namespace {

constexpr std::string_view incident_magic = "QUORATIN";
constexpr std::uint32_t incident_version = 1;
constexpr std::size_t incident_stamp_bytes = 16;
constexpr std::size_t incident_elements_max = 16'384;

}  // namespace

std::string encode_incidents(const IncidentRecord& record) {
  std::string content;
  StatusWriter writer(content);
  IncidentRecord::fields(record, writer);
  std::string head(incident_magic);
  formats::Packer packer(head);
  packer.write_fixed32(incident_version);
  packer.write_fixed64(checksum(content));
  return head + encode_incident_stamp(head, record.time_ms) + content;
}

std::string encode_incident_stamp(ByteView head, std::uint64_t time_ms) {
  std::string stamp;
  formats::Packer packer(stamp);
  packer.write_fixed64(time_ms);
  packer.write_fixed64(checksum(head, time_ms));
  return stamp;
}

Result<IncidentRecord> decode_incidents(ByteView file) {
  constexpr std::size_t content_offset = incident_stamp_offset + incident_stamp_bytes;
  if (file.size() < content_offset || !file.starts_with(incident_magic)) {
    return failure(ErrorCode::corrupt, "it is damaged");
  }
  formats::Unpacker header(file.substr(incident_magic.size()));
  if (header.read_fixed32() != incident_version) {
    return failure(ErrorCode::corrupt, "it has the format of another release");
  }
  const ByteView content = file.substr(content_offset);
  if (header.read_fixed64() != checksum(content)) {
    return failure(ErrorCode::corrupt, "it is damaged");
  }
  std::size_t elements_left = incident_elements_max;
  StatusReader reader(content, elements_left);
  IncidentRecord record;
  IncidentRecord::fields(record, reader);
  if (!reader.ok()) {
    return failure(ErrorCode::corrupt, "it is malformed");
  }
  const std::uint64_t stamp_ms = header.read_fixed64();
  if (header.read_fixed64() == checksum(file.substr(0, incident_stamp_offset), stamp_ms)) {
    record.time_ms = stamp_ms;
  }
  return record;
}

}  // namespace quorate::admin
