#pragma once

// Looks at the frames in a connection's input without consuming them (protocol 1.1).

#include <optional>

#include "support/base/bytes.hpp"
#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::replica {

[[nodiscard]] inline wire::Dialect dialect_of(const FrontConfig& config) {
  return config.keeper_extensions ? wire::Dialect::keeper : wire::Dialect::zookeeper;
}

// Whether the first frame of `input` may exceed jute.maxbuffer. Only a multiRead with Keeper's extensions may, because
// ClickHouse sends the reads of a whole block of rows in one request (KE-404). True while the opcode has not arrived.
[[nodiscard]] bool may_be_oversized(ByteView input, const FrontConfig& config);
// Takes the first frame off `input` and returns it without its length, if it is complete and of a permitted size.
[[nodiscard]] std::optional<ByteView> next_frame(ByteView& input, const FrontConfig& config);
[[nodiscard]] inline bool has_whole_frame(ByteView input, const FrontConfig& config) {
  return next_frame(input, config).has_value();
}
// The operation in `frame`, or in the first frame of `input`. Null if it is unknown or incomplete.
[[nodiscard]] const wire::OpcodeInfo* request_in(ByteView frame, const FrontConfig& config);
[[nodiscard]] const wire::OpcodeInfo* first_request(ByteView input, const FrontConfig& config);

}  // namespace quorate::replica
