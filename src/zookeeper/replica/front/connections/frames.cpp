#include "zookeeper/replica/front/connections/frames.hpp"

#include <cstdint>
#include <utility>

#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

bool may_be_oversized(ByteView input, const FrontConfig& config) {
  const std::int32_t length = wire::Reader(input).read_int();
  if (!config.keeper_extensions || length < 0 || std::cmp_greater(length, config.sizes.keeper_request_bytes_max)) {
    return false;
  }
  const auto header = wire::decode_header(input.substr(length_bytes));
  return !header || header->type == std::to_underlying(wire::Opcode::multi_read);
}

std::optional<ByteView> next_frame(ByteView& input, const FrontConfig& config) {
  if (input.size() < length_bytes) {
    return std::nullopt;
  }
  const std::int32_t length = wire::Reader(input).read_int();
  const auto bytes = static_cast<std::size_t>(length);
  const ByteView rest = input.substr(length_bytes);
  if (length < 0 || bytes > rest.size() || (bytes > config.frame_bytes_max && !may_be_oversized(input, config))) {
    return std::nullopt;
  }
  input = rest.substr(bytes);
  return rest.substr(0, bytes);
}

const wire::OpcodeInfo* request_in(ByteView frame, const FrontConfig& config) {
  const auto header = wire::decode_header(frame);
  return header ? wire::find_opcode(header->type, dialect_of(config)) : nullptr;
}

const wire::OpcodeInfo* first_request(ByteView input, const FrontConfig& config) {
  const std::optional<ByteView> frame = next_frame(input, config);
  return frame ? request_in(*frame, config) : nullptr;
}

}  // namespace quorate::replica
