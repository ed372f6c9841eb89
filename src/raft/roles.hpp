#pragma once

// What each role owns, and nothing that outlives it (dissertation 3.3, figure 3.3; RAFT-06): changing the role destroys
// the old one's state by construction.

#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "raft/progress.hpp"
#include "raft/reads.hpp"
#include "raft/types.hpp"

namespace quorate::raft {

struct Follower {
  NodeId leader{};      // Of the current term; 0: not known.
  MonoTime deadline{};  // When this server campaigns.
  Index verified{};     // The log equals the leader's up to here.
  Index acknowledged{};
  Index leader_flushed{};            // As the leader has announced.
  std::vector<ForwardedRead> reads;  // Waiting for the leader's answer.
  // Of the leader's newest heartbeat that waits for the term to be on disk.
  std::optional<std::uint64_t> unanswered_round = {};
};

struct Candidate {
  bool is_pre = false;  // Asks only whether it could win.
  bool is_transfer = false;
  std::uint64_t campaign = 0;
  MonoTime since{};
  MonoTime deadline{};
  std::vector<std::pair<NodeId, bool>> answers;  // One for each voter that spoke, this server among them.
  std::int64_t flush_us = 0;                     // How long its own vote took to become durable.
  // Whose vote in an earlier election came during this one, and until when its next one is waited for (F-308).
  std::vector<std::pair<NodeId, MonoTime>> late_voters = {};
};

// Leadership on its way to another server.
struct Transfer {
  NodeId target{};
  MonoTime deadline{};
  bool is_sent = false;
};

// A learner's way to its vote (dissertation 4.2.1; R-406).
struct CatchUp {
  NodeId id{};
  unsigned slow_rounds = 0;  // In a row: each took longer than an election timeout.
  Index goal{};              // The leader's last index when the round began.
  MonoTime began{};          // The round.
  MonoTime moved{};          // Its last sign of progress:
  Index match{};             // the most that it ever acknowledged,
  std::uint64_t offset = 0;  // and how much of a snapshot it had last.
  unsigned restarts = 0;     // Snapshots that began while another one had not arrived.
  bool is_done = false;      // The last round was short, and the one under way is not too long yet.
};

// The change of members that this leader drives, from the request to its end.
struct MemberChange {
  std::vector<Member> target;
  std::vector<CatchUp> joining;
  bool is_switching = false;  // The target, or the joint configuration on the way to it, is in the log.
  bool is_forced = false;     // whether or not a quorum of the target is healthy.
};

struct Leader {
  MonoTime since{};             // When it was elected.
  Index term_start{};           // The no-op.
  Index announced{};            // A follower may have committed up to here before this leader does.
  std::vector<Progress> peers;  // Every other member, and who was removed lately; by id.
  MonoTime next_heartbeat{};
  ReadRounds rounds;
  std::vector<ConfirmedRead> confirmed;  // Scratch.
  std::optional<Transfer> transfer;
  std::optional<MemberChange> change;
  bool has_spoiled_lease = false;  // for the rest of the term.
  std::int64_t flush_us = 0;       // Its quickest write, from its vote for itself on.
  // When a commitment came last, or nothing waited for one; and how far it went.
  MonoTime served{};
  Index committed{};
};

using RoleState = std::variant<Follower, Candidate, Leader>;

}  // namespace quorate::raft
