#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "replicated_log/raft/core.hpp"

namespace quorate::sim {

class Judges;

// Checks the acknowledgements that voters send to followers. A mistake with them loses a write only after
// several further faults, so the checks of the committed log would hardly ever see it.
class ShortcutChecker {
 public:
  explicit ShortcutChecker(Judges& judges) : judges_(judges) {}

  // `durable` is the last index on the sender's disk.
  void sent(NodeId from, NodeId to, const raft::Message& message, Index durable);
  void turned(const raft::Core& core);

 private:
  struct Acknowledged {
    Index highest{};
    std::uint64_t request = 0;  // The voter's newest request for a read index, which may end a doubt.
    Index before_request{};     // The value of `highest` when it sent that request.
  };

  Judges& judges_;
  std::map<std::pair<NodeId, Term>, Acknowledged> voters_;
};

}  // namespace quorate::sim
