#pragma once

// The volatile state of a follower, a candidate and a leader. A server holds exactly one of the three, so a change of
// role destroys the state of the old role.

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/raft/common/progress.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// What a follower and one other voter have told each other about their disks in this term. See EarlyCommit.
struct FlushExchange {
  NodeId peer{};
  Index flushed{};                // The peer has the leader's log on disk up to here.
  std::uint64_t incarnation = 0;  // The incarnation that has said so.
  Index marked{};                 // The peer's clients are waiting for the entries up to here.
  Index told{};                   // The highest index that this follower has acknowledged to the peer.
};

struct Follower {
  NodeId leader{};      // The leader of the current term, or 0 while it is unknown.
  MonoTime deadline{};  // The election timeout ends at this time.
  // Messages of this term's leader have shown that the two logs are equal up to this index. Later entries may be left
  // over from another leader, so the follower neither acknowledges nor commits them.
  Index verified{};
  Index acknowledged{};    // The highest index that this follower has reported to the leader.
  Index leader_flushed{};  // The leader has announced that its log is on disk up to here. See EarlyCommit.
  // The newest heartbeat that could not be answered yet, because the current term is not on disk.
  std::optional<std::uint64_t> unanswered_round = {};
  std::vector<FlushExchange> exchanges = {};
};

struct Candidate {
  bool is_pre = false;         // This is a pre-vote: the server only asks whether it could win the next term.
  bool is_transfer = false;    // The leader has asked for this election.
  std::uint64_t campaign = 0;  // The campaign's id. Replies repeat it, so that stale ones can be ignored.
  MonoTime since{};
  MonoTime deadline{};
  std::vector<std::pair<NodeId, bool>> answers;  // Each voter that has answered, and whether it granted its vote.
  std::int64_t flush_us = 0;                     // How long it took to write the candidate's own vote to disk.
  // The voters whose vote for an earlier campaign arrived during this one, each with a deadline for its next vote.
  std::vector<std::pair<NodeId, MonoTime>> late_voters = {};
};

struct Leader {
  MonoTime since{};    // When it was elected.
  Index term_start{};  // The index of the no-op entry that begins its term.
  // nextIndex and matchIndex of every other member, and of servers that were removed recently. It is sorted by id.
  std::vector<Progress> peers;
  MonoTime next_heartbeat{};
  bool must_replicate = false;  // Whether there is something new to send to the followers in the next output.
  Index announced{};            // The highest index that this leader has announced as flushed. See EarlyCommit.
  Index marked{};               // The highest index that voters may acknowledge to a follower.
};

using RoleState = std::variant<Follower, Candidate, Leader>;

}  // namespace quorate::raft
