#pragma once

#include <cstdint>
#include <string>

namespace quorate::tree {

// The latest accepted write that left a subtree over its quota. It is kept to be logged, as in ZooKeeper (protocol 11),
// and is not part of the replicated state.
struct QuotaExcess {
  std::uint64_t count = 0;  // The number of such writes so far. If it is 0, the other fields are unset.
  std::string path;         // The quota's root.
  bool is_of_bytes = false;
  bool is_hard = false;
  std::int64_t used = 0;
  std::int64_t limit = 0;
};

}  // namespace quorate::tree
