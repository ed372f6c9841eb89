#pragma once

// Distinguishes a restarted member from a server that runs on a copy of its data directory (F-706). Both present the
// member's incarnation and, as a rule, a higher start counter. A directory with a lower counter is outdated.

#include <cstdint>
#include <optional>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// Decides, for one member, whether a process with another start counter may replace the known process.
//
// Invariant: a process that answers on its links is never displaced. A copy lacks the votes and acknowledgements that
// the member has given since the copy was made. So a directory that is evidently not the member's current one is
// admitted as that member only if the cluster has no quorum otherwise.
class RestartCheck {
 public:
  // The member as this server knows it.
  struct Incumbent {
    std::uint64_t start = 0;             // The start counter of the last admitted process; 0 if none.
    std::uint64_t address = 0;           // The Origin::address of that process.
    std::optional<MonoTime> heard = {};  // When that process was last heard, if a link to it is still up.
    Index held{};                        // The highest committed index that the member's log is known to have held.
    Index acknowledged{};                // The part of `held` that the member has reported as flushed.
    std::uint64_t birth = 0;  // The Origin::birth of the directory on which the member has last taken part, or 0.
    // The cluster has had a leader, and the other connected voters that are not in doubt form a quorum.
    bool is_dispensable = false;
  };

  // Checks a greeting with this `start` and `origin`. Returns `welcome`, `copy`, `superseded` or `contested`. After
  // `contested`, the caller pings the incumbent, and the newcomer tries again.
  [[nodiscard]] formats::Verdict judge(std::uint64_t start, const formats::Origin& origin, const Incumbent& incumbent,
                                       std::int64_t election_ms, MonoTime now);

 private:
  std::uint64_t start_ = 0;  // The start counter of the newcomer that the fields below refer to.
  MonoTime since_{};         // The time of the newcomer's first greeting.
  MonoTime pinged_{};        // The time of the oldest unanswered ping.
  unsigned answers_ = 0;     // How often the incumbent was heard after a ping.
};

}  // namespace quorate::node
