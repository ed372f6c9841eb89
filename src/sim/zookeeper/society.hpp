#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/history/history.hpp"
#include "sim/zookeeper/replica_server.hpp"
#include "sim/zookeeper/witness.hpp"

namespace quorate::sim {

// What the users of a run have in common.
struct Society {
  Surroundings around;
  const std::vector<ReplicaServer*>& servers;
  const Chronicle& chronicle;
  History history = {};               // Of the registers, linearizable reads and writes alone.
  Zxid told{};                        // The newest state that such a call was answered from.
  std::set<SessionId> sessions = {};  // All that were ever given (I-210).
  std::set<std::string> names = {};   // All that were given in sequence (I-304).
  // When a session's end was committed, and whose decision it was.
  struct Expiry {
    MonoTime at{};
    NodeId by{};
  };
  std::map<SessionId, Expiry> expired = {};
  // Requests for other members that are under way, or were when their connection ended.
  struct Wish {
    SessionId session{};
    std::int32_t xid = 0;
    std::uint32_t generation = 0;  // Of the session.
  };
  std::vector<Wish> wishes = {};
  bool has_caps = false;  // Servers then send pings of their own (S-217).
  bool is_over = false;   // Nobody begins anything,
  MonoTime calm_since{};  // since then; the faults ended before.

  // All clocks have run alike, so that time-outs can be judged.
  [[nodiscard]] bool is_timed() const;
  // A request for other members may still be carried out.
  [[nodiscard]] bool has_wishes() const;
  // Every disk that a change of the members may count on is there, and its promises with it: an operator looks first.
  [[nodiscard]] bool may_change_members() const;

  // For the report.
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::uint64_t resumed = 0;
  std::uint64_t left = 0;  // By users who fell silent.
  std::uint64_t lost = 0;
  std::uint64_t events = 0;
  std::uint64_t refused = 0;
  std::map<tree::Status, std::uint64_t> members_answered = {};  // Requests for other members.
};

}  // namespace quorate::sim
