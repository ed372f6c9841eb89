#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate::raft {

// A read that is waiting for its index.
struct ReadWaiter {
  NodeId from{};  // The follower that has asked, or 0 for the leader's own read.
  std::uint64_t id = 0;
};

// A read whose index a quorum has confirmed.
struct ConfirmedRead {
  ReadWaiter waiter;
  Index index{};
};

// Matches a leader's reads with its rounds of heartbeats. See ReadIndex for the protocol.
//
// Rounds are numbered, and each reply repeats the number. A round "covers" the reads that were waiting when it was
// sent, so one round serves many reads. It does not cover a later read, because its replies may have been sent before
// that read arrived.
class ReadRounds {
 public:
  // Adds a read with its index. Before the first commit of the term there is no index, and fix() supplies it later.
  void add(ReadWaiter waiter, std::optional<Index> commit);
  void fix(Index commit);
  // Returns whether a read that has its index is waiting for a round of heartbeats to start.
  [[nodiscard]] bool wants_round() const { return uncovered_ > 0; }
  // Starts the next round, and returns its number.
  std::uint64_t begin(MonoTime now);
  [[nodiscard]] std::uint64_t newest() const { return newest_; }
  // Call this when a quorum has answered `round`. Moves the reads that were waiting for that round or an earlier one to
  // `into`, except those with an index above `commit`. Only the rounds up to `leased` extend the lease.
  void confirm(std::uint64_t round, std::vector<ConfirmedRead>& into, std::uint64_t leased = UINT64_MAX,
               Index commit = Index{UINT64_MAX});
  // Returns when the newest round that extends the lease was sent. The lease counts from that time.
  [[nodiscard]] std::optional<MonoTime> confirmed_at() const { return confirmed_at_; }
  // Ends the lease. Only rounds that start from now on can grant another.
  void restart_lease();
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }
  // Moves all waiting reads to `into`.
  void take_all(std::vector<ReadWaiter>& into);

 private:
  struct Waiting {
    ReadWaiter waiter;
    std::optional<Index> index;
    std::uint64_t round = 0;  // The round of heartbeats that will confirm the read, or 0 if that has not started.
  };
  struct Sent {
    std::uint64_t round;
    MonoTime at;
  };

  std::vector<Waiting> waiting_;  // The reads in order of arrival, which is also the order of rounds.
  std::size_t uncovered_ = 0;     // How many of them have an index but no round.
  std::uint64_t newest_ = 0;
  std::vector<Sent> sent_;  // The rounds that no quorum has answered yet.
  std::uint64_t first_for_lease_ = 1;
  std::optional<MonoTime> confirmed_at_;
};

}  // namespace quorate::raft
