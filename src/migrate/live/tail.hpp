#pragma once

// The last transactions of ZooKeeper, from the disks of its stopped servers (M-305).

#include <cstdint>
#include <map>
#include <vector>

#include "base/result.hpp"
#include "migrate/live/sealer_messages.hpp"

namespace quorate::migrate {

struct Tail {
  std::vector<ByteView> transactions;  // They directly follow the copy, in order.
  std::uint32_t highest_epoch = 0;     // That any of the servers has accepted.
};

// The copy has all that epochs before `epoch` committed, and ends at `zxid`. If every quorum of ZooKeeper has one of
// `servers`, the copy and the result together have every acknowledged write. The result views `servers`.
// Errors: refused, with the reason for the abort.
Result<Tail> merge_tails(const std::map<std::uint64_t, const Remains*>& servers, std::uint32_t epoch,
                         std::int64_t zxid);

}  // namespace quorate::migrate
