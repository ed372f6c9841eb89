#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/zookeeper/replica_server.hpp"
#include "simulation/sim/zookeeper/witness.hpp"

namespace quorate::sim {

// The state that the simulated clients of a run share.
struct Society {
  Surroundings around;
  const std::vector<ReplicaServer*>& servers;
  const Chronicle& chronicle;
  History history = {};               // The writes and linearizable reads of the znodes that serve as registers.
  Zxid told{};                        // The highest zxid in any reply to a User.
  std::set<SessionId> sessions = {};  // All session ids that were ever issued (I-210).
  std::set<std::string> names = {};   // All sequential names that were ever issued (I-304).
  // When a session's expiry was committed, and which leader decided it.
  struct Expiry {
    MonoTime at{};
    NodeId by{};
  };
  std::map<SessionId, Expiry> expired = {};
  // A reconfig request that is in flight, or was in flight when its connection ended.
  struct Wish {
    SessionId session{};
    std::int32_t xid = 0;
    std::uint32_t generation = 0;  // The session's generation (its reconnect counter) when the request was sent.
  };
  std::vector<Wish> wishes = {};
  bool has_caps = false;  // The run uses rate limits, so servers may send unsolicited ping replies (S-217).
  bool is_over = false;   // The run is ending, and clients begin no new work.
  MonoTime calm_since{};  // When `is_over` was set. All faults had ended before that.

  // Returns true if no server's clock has drifted. Timeouts can be checked only in that case.
  [[nodiscard]] bool is_timed() const;
  // Returns whether an unanswered reconfig request can still be executed.
  [[nodiscard]] bool has_wishes() const;
  // Returns whether it is safe to change the membership, as a real operator would check first. That requires a leader,
  // and that no member has lost its disk or any acknowledged data.
  [[nodiscard]] bool may_change_members() const;

  // Counters for the report.
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::uint64_t resumed = 0;
  std::uint64_t left = 0;  // Sessions that were abandoned by crashed clients.
  std::uint64_t lost = 0;
  std::uint64_t events = 0;
  std::uint64_t refused = 0;
  std::map<tree::Status, std::uint64_t> members_answered = {};  // The number of reconfig replies, by status.
};

}  // namespace quorate::sim
