#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/read_rounds.hpp"
#include "replicated_log/raft/extensions/term_check.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Linearizable reads that add nothing to the log (dissertation 6.4).
//
// A read has to see every write that was committed before it arrived. A leader cannot simply read its own state,
// because it may have been deposed without knowing it. So a read takes these steps:
// 1. The leader waits until it has committed an entry of its term. Only then is its commit index up to date.
// 2. It notes its commit index as the read's index.
// 3. It sends a round of heartbeats. The answers of a quorum prove that it still led after the read arrived.
// 4. The server that has the read waits until it has applied that index, and then answers from its state.
// A follower asks the leader for steps 1 to 3. It may also do step 3 itself, which is quicker (see TermCheck).
//
// With leases, the leader skips step 3 for slightly less than an election timeout after it sent a round that a quorum
// has answered, because those servers refuse to vote for that long (see Stickiness). This is safe only if the clocks'
// drift is bounded.
class ReadIndex {
 public:
  // A read of a follower, for which the leader has been asked.
  struct Forwarded {
    std::uint64_t attempt = 0;  // The number of the request to the leader.
    std::uint64_t id = 0;
    MonoTime deadline{};
    TermCheck::Tally tally{};
  };

  // A read that has its index, and waits for the state machine.
  struct Indexed {
    std::uint64_t id;
    Index index;
  };

  ReadIndex(State& state, Outbox& outbox, TermCheck& term_check)
      : state_(state), outbox_(outbox), term_check_(term_check) {}

  // Starts a read of this server. Core::read_index() describes the arguments.
  void start(std::uint64_t id, MonoTime now, bool by_lease);
  // Marks the reads whose index has been applied as ready.
  void on_applied();
  // Refuses the reads that depend on the current role or leader. Call this before the role or the term changes.
  void abandon();
  [[nodiscard]] bool has_results() const { return !ready_.empty() || !refused_.empty(); }
  void take_results(Output& into);
  void on_query(NodeId from, const TermQuery& query);

  // ---- On the leader.

  void on_request(NodeId from, const ReadRequest& request);
  void refuse_request(NodeId from, const ReadRequest& request);
  // Returns the index for a read that arrives now, or nothing if this server cannot give one yet.
  [[nodiscard]] std::optional<Index> read_point() const;
  // The same for a server in doubt, which asks how far it has to catch up.
  [[nodiscard]] std::optional<Index> doubt_point() const;
  // Starts a round of heartbeats, and returns its number.
  [[nodiscard]] std::uint64_t begin_round();
  // Answers the reads whose round a quorum has acknowledged.
  void confirm_rounds();
  // The commit index has advanced. `is_first` says that this is the first commit of the leader's term.
  void on_commit(bool is_first);
  [[nodiscard]] const ReadRounds& rounds() const { return rounds_; }

  [[nodiscard]] bool holds_lease(MonoTime now) const;
  // Ends the current lease. The next confirmed round starts another.
  void restart_lease() { rounds_.restart_lease(); }
  // Ends the current lease, and allows no other in this term.
  void give_up_lease() { has_given_up_lease_ = true; }
  [[nodiscard]] std::uint64_t reads_by_lease() const { return reads_by_lease_; }

  // ---- On a follower.

  void on_reply(const ReadReply& reply);
  void on_answer(NodeId from, const TermAnswer& answer);
  // Asks the leader again if `peer` is the leader, because requests on the previous connection may be lost.
  void on_connected(NodeId peer);
  // Refuses the reads that the leader has not answered in time.
  void expire_forwarded();
  [[nodiscard]] std::span<const Forwarded> forwarded() const { return forwarded_; }
  [[nodiscard]] std::span<const Indexed> indexed() const { return indexed_; }

 private:
  void await_round(NodeId from, const ReadRequest& request, std::optional<Index> index);
  void ask_leader(Forwarded& read);
  void take_confirmed();
  [[nodiscard]] std::uint64_t round_of_quorum(Index held) const;
  void answer(const ReadWaiter& waiter, std::optional<Index> index);

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<TermCheck> term_check_;
  ReadRounds rounds_;
  std::vector<ConfirmedRead> confirmed_;  // A buffer that confirm_rounds() reuses.
  bool has_given_up_lease_ = false;
  std::uint64_t reads_by_lease_ = 0;
  std::vector<Forwarded> forwarded_;
  std::vector<Indexed> indexed_;
  std::vector<std::uint64_t> ready_;
  std::vector<std::uint64_t> refused_;
};

}  // namespace quorate::raft
