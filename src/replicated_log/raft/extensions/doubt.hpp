#pragma once

#include <cstdint>
#include <optional>

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/log_repair.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Restricts the votes of a server that may have lost data. Such a server is "in doubt".
//
// Raft assumes that a disk keeps what it has confirmed. Suppose that two of three servers hold a committed entry, and
// one of the two loses it. If that server voted by its shortened log, it could elect the third server, and the entry
// would be gone. There are two kinds of doubt, and a server can have both:
//
// - Known damage. The server knows how far its log once went, which is its "ceiling". It votes only for a log
//   that reaches the ceiling, as it would have before the damage. No timeout ends this. LogRepair has the details.
// - Timed doubt. The last write is unreadable, or the data directory is a copy. A crash in the middle of a
//   write looks the same as later damage to a complete one, so the server cannot tell whether it has lost anything. It
//   leaves the election to the others for a while. If they cannot elect a leader without it, it votes again.
//   For a copy, the host also sets a vote floor, which no timeout lifts.
//
// Both kinds end when the server has caught up with a leader.
class Doubt {
 public:
  Doubt(State& state, Outbox& outbox, LogRepair& repair) : state_(state), outbox_(outbox), repair_(repair) {}

  // Call this at startup if data may be missing. `is_timed` starts a timed doubt, as described above.
  void begin(bool is_timed, bool is_copy);
  // The doubt is over, because this server has been elected or has caught up.
  void end() { is_active_ = false; }
  // The log is complete again after known damage. A timed doubt continues.
  void end_repair();
  [[nodiscard]] bool is_active() const { return is_active_; }
  [[nodiscard]] bool doubts_copy() const { return is_active_ && is_copy_; }
  [[nodiscard]] bool is_repairing() const { return repair_->is_active(); }
  void tick(std::int64_t passed_us);

  // ---- Elections.

  // Returns whether the doubt allows a vote for a candidate whose log ends at `last`.
  [[nodiscard]] bool allows_vote_for(LogId last) const;
  // Records where a candidate's log ends, because a server in timed doubt prefers the longest log. Returns false if the
  // candidate was ignored.
  bool note_candidate(NodeId candidate, LogId last);
  // Returns whether a vote may be among the lost data. The server must then skip some terms before it votes.
  [[nodiscard]] bool may_have_voted() const { return is_active_ && may_have_voted_; }
  // Returns a term after `known` in which this server cannot have voted. The caller has to adopt it.
  [[nodiscard]] Term skip_terms_after(Term known);
  // Returns whether this server may have led the current term before it lost data.
  [[nodiscard]] bool may_have_led() const { return is_active_ && own_term_ == state_->term(); }
  // Returns whether this server may tell a damaged peer that it has never acknowledged more than its log holds.
  [[nodiscard]] bool may_vouch() const;

  // ---- Catching up with a leader.

  // Call this for every message from the leader. It asks the leader how far this server has to catch up.
  void on_leader_heard(bool is_new_leader);
  // Takes the leader's answer. Returns false if the reply belongs to an ordinary read instead.
  bool on_read_reply(const ReadReply& reply);
  // Ends the doubt if the follower's durable log has reached the index that the leader named.
  void end_if_caught_up();

 private:
  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<LogRepair> repair_;
  bool is_active_ = false;
  bool is_timed_ = false;
  bool is_copy_ = false;
  bool may_have_voted_ = false;
  std::int64_t waited_us_ = 0;  // How long no leader has been heard, excluding pauses of this process.
  LogId longest_;
  std::optional<Term> own_term_;  // The term at startup, if this server had voted for itself in it.
  std::uint64_t request_id_ = 0;  // The id of the newest ReadRequest to a leader.
  MonoTime ask_again_{};
  std::optional<Index> needed_;  // The index that this server must reach to end the doubt, according to the leader.
};

}  // namespace quorate::raft
