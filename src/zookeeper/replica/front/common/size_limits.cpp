#include "zookeeper/replica/front/common/size_limits.hpp"

#include <algorithm>

#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::replica {

SizeLimits size_limits(std::uint64_t memory_bytes, std::size_t fronts, std::size_t frame_bytes_max) {
  SizeLimits made;
  if (memory_bytes > 0) {
    // Divide the memory among the fronts, because all of them may build a reply at the same time.
    const std::size_t share = memory_bytes / std::max<std::size_t>(fronts, 1);
    made.list_bytes_max = std::min<std::size_t>(made.list_bytes_max, memory_bytes / 4);
    made.multi_read_bytes_max = std::min(made.multi_read_bytes_max, share / 8);
    made.keeper_reply_bytes_max = std::min(made.keeper_reply_bytes_max, share / 8);
    made.keeper_request_bytes_max = std::min(made.keeper_request_bytes_max, share / 16);
    made.ephemeral_bytes_max = std::min<std::size_t>(made.ephemeral_bytes_max, memory_bytes / 16);
    made.backlog_bytes_max = share / 3;
  }
  // However small the server is, a reply may hold a few of the largest znodes.
  const std::size_t reply_bytes_min = std::clamp<std::size_t>(4 * frame_bytes_max, 8U << 20, wire::reply_bytes_max);
  for (std::size_t* limit : {&made.list_bytes_max, &made.multi_read_bytes_max, &made.keeper_reply_bytes_max}) {
    *limit = std::max(*limit, reply_bytes_min);
  }
  made.keeper_request_bytes_max = std::max(made.keeper_request_bytes_max, frame_bytes_max);
  return made;
}

}  // namespace quorate::replica
