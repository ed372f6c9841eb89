#pragma once

// The last transactions of ZooKeeper, from the disks of its stopped servers (M-305).

#include <cstdint>
#include <map>
#include <vector>

#include "support/base/result.hpp"
#include "zookeeper/migrate/live/sealer_messages.hpp"

namespace quorate::migrate {

struct Tail {
  std::vector<ByteView> transactions;  // The transactions that Quorate still lacks, in order.
  std::uint32_t highest_epoch = 0;     // The highest epoch that any of the servers has accepted.
};

// Merges the last transactions from the logs of the stopped ZooKeeper servers. `zxid` is the last transaction that
// Quorate has copied, and Quorate must have everything that was committed before `epoch`. If every ZooKeeper quorum
// includes one of `servers`, the result contains every acknowledged write that Quorate lacks. The result points into
// `servers`. Errors: refused, with the reason to abort the switch.
Result<Tail> merge_tails(const std::map<std::uint64_t, const Remains*>& servers, std::uint32_t epoch,
                         std::int64_t zxid);

}  // namespace quorate::migrate
