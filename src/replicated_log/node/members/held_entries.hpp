#pragma once

#include <cstdint>
#include <map>

#include "replicated_log/node/members/restart_check.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/core.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Remembers, across terms, the highest committed index that each member's log is known to have held. Committed entries
// are never truncated, so a data directory with fewer entries is an older copy (F-706).
class HeldEntries {
 public:
  // Records what the core knows now. A leader knows what its followers have acknowledged. A follower knows that its
  // leader has all committed entries.
  void note(const raft::Core& core);
  // Returns the highest committed index that the member `id`, with its incarnation in `configuration`, is known to have
  // held. Returns 0 if none is known.
  [[nodiscard]] Index of(const raft::Configuration& configuration, NodeId id) const;
  // Calls note(), and describes the member `id` for RestartCheck. Only the fields about the log and the quorum
  // are set. `is_sound` says whether another voter is connected and not in doubt.
  [[nodiscard]] RestartCheck::Incumbent incumbent(const raft::Core& core, NodeId id, bool has_had_leader,
                                                  const std::function<bool(NodeId)>& is_sound);

 private:
  struct Held {
    std::uint64_t incarnation_high = 0;
    Index index{};
    Index acknowledged{};
  };
  [[nodiscard]] Held find(const raft::Configuration& configuration, NodeId id) const;
  void raise(const raft::Configuration& configuration, NodeId id, Index index, Index acknowledged);

  std::map<NodeId, Held> held_;
};

}  // namespace quorate::node
