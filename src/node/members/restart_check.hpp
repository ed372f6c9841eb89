#pragma once

// Tells a member's restart from a copy of its data directory (F-706). Both greet with the member's incarnation and a
// higher start counter. Pure.

#include <cstdint>
#include <functional>
#include <optional>

#include "base/ids.hpp"
#include "formats/peer/peer_hello.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::node {

// Decides, for one member, whether a process with a later start may take the place of the known one.
//
// Invariant: a process that answers on its links is never displaced. A copy has forgotten votes and acknowledgements,
// so one that is detected is admitted under the old incarnation only if there is no majority without it.
class RestartCheck {
 public:
  // The member as this server knows it.
  struct Incumbent {
    std::uint64_t start = 0;             // The latest start that was admitted; 0: none yet.
    std::uint64_t address = 0;           // The Origin::address of that start.
    std::optional<MonoTime> heard = {};  // The last input from that start, if a link with it is still up.
    Index held{};                        // Its log is known to have held the committed entries up to here.
    bool is_dispensable = false;         // The cluster has had a leader, and a majority is connected without it.
  };

  // Judges a greeting with this `start` and `origin`. Returns welcome, copy, or contested. After contested the caller
  // pings the incumbent, and the newcomer tries again.
  [[nodiscard]] formats::Verdict judge(std::uint64_t start, const formats::Origin& origin, const Incumbent& incumbent,
                                       std::int64_t election_ms, MonoTime now);

 private:
  std::uint64_t start_ = 0;  // Of the newcomer that the fields below refer to.
  MonoTime since_{};         // Its first greeting.
  MonoTime pinged_{};        // The oldest ping after which nothing was heard.
  unsigned answers_ = 0;     // How often the incumbent was heard after a ping.
};

// Whether the voters that are present form a majority; of both halves, if the configuration is joint.
[[nodiscard]] bool has_majority(const raft::Configuration& configuration,
                                const std::function<bool(NodeId)>& is_present);

}  // namespace quorate::node
