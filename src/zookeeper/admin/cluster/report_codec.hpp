#pragma once

// The payload of status frames. docs/internals/formats/peer.md has the bytes.

#include <string>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

[[nodiscard]] std::string encode_status(const StatusMessage& message);

// Fields that an earlier release has not written keep their defaults, and those of a later one are skipped. Enums may
// hold values that this release does not know. Fails with ErrorCode::corrupt if the payload is malformed or has more
// than 4,096 list elements in total.
Result<StatusMessage> decode_status(ByteView payload);

}  // namespace quorate::admin
