#include "zookeeper/admin/cluster/report_codec.hpp"

#include "zookeeper/admin/cluster/field_codec.hpp"

namespace quorate::admin {
namespace {

// The element count is limited, because an empty record takes one byte on the wire and hundreds in memory.
constexpr std::size_t status_elements_max = 4096;

}  // namespace

std::string encode_status(const StatusMessage& message) {
  std::string payload;
  StatusWriter writer(payload);
  StatusMessage::fields(message, writer);
  return payload;
}

Result<StatusMessage> decode_status(ByteView payload) {
  std::size_t elements_left = status_elements_max;
  StatusReader reader(payload, elements_left);
  StatusMessage message;
  StatusMessage::fields(message, reader);
  if (!reader.ok()) {
    return failure(ErrorCode::corrupt, "the status message is malformed");
  }
  return message;
}

}  // namespace quorate::admin
