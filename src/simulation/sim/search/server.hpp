#pragma once

// One server of the exhaustive search: the real raft::Core, a simulated disk, and the pending writes. Server is a value
// type, so the search can try each input on a copy.
//
// Time is not part of the search state. Instead, a timeout is an input, which advances this server's clock until the
// core reacts. Other inputs cannot trigger a timeout by accident, because the heartbeat interval is a microsecond and
// the election timeout is days. The core's other uses of time are modelled as follows:
// - A follower never ignores a vote request because it has recently heard from a leader. Ignoring the request
//   would be the same as losing the message, which the search covers anyway.
// - While a server repairs its log, a timeout discards its peers' reports and any fetch in progress.
// - A server that may have lost entries never asks the leader which entries it needs. It trusts its log again only on
//   the evidence of the log itself or of its peers' reports.
// - CheckQuorum is a separate input, which makes a leader step down.
//
// Ever-growing counters in messages would make equivalent states differ, so messages are stored in a canonical form. A
// heartbeat's round becomes 0, because the search has only reads that followers confirm. An append's sequence number
// becomes Course::changes plus one. The sequence number 0 means that no reply is wanted, and is left unchanged.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "simulation/sim/search/code.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim::search {

inline constexpr std::size_t servers_count = 3;

struct ServerSettings {
  std::vector<NodeId> founders;
  std::vector<NodeId> observers = {};
  bool has_pre_vote = true;
  bool disk_is_instant = false;  // Every write is durable before anything else happens.
  bool disk_lies = false;        // A crash loses even the durable term and vote.
  bool trusts_timeout = false;   // Damage is treated as a torn write.
  bool has_early_commit = false;
  bool has_leases = false;
  bool has_slow_links = false;
  NodeId heavy{};
};

// Summarizes one log entry by its term and a hash of all entries up to and including it.
struct Mark {
  Term term{};
  std::uint64_t chain = 0;

  friend bool operator==(const Mark&, const Mark&) = default;
};

[[nodiscard]] inline std::uint32_t bit_of(NodeId id) {
  return std::uint32_t{1} << raw(id);
}

struct Voters {
  std::uint32_t incoming = 0;  // Bit n is set if server n is a voter.
  std::uint32_t outgoing = 0;  // The old voters of a joint configuration, otherwise 0.

  // Returns whether the bit mask `servers` has a majority of `incoming` and, in a joint configuration, of `outgoing`.
  [[nodiscard]] bool has_quorum(std::uint32_t servers) const;
  friend bool operator==(const Voters&, const Voters&) = default;
};

// The part of a server's state that the invariant checkers read.
struct View {
  NodeId id{};
  raft::Role role = raft::Role::follower;
  Term term{};
  Term disk_term{};
  Index commit{};
  Index applied{};
  Index durable{};
  Index term_start{};                    // On a leader, the first index of its term.
  std::optional<Index> read_point = {};  // On a leader, the lowest read index that it would hand out now.
  Index leader_flushed{};                // On a follower, the index that the leader has announced as flushed.
  bool is_in_doubt = false;
  std::vector<Mark> log = {};                  // The log in the core's memory.
  std::vector<Mark> disk = {};                 // The log that would survive a crash.
  std::vector<std::vector<Mark>> former = {};  // For each time the disk was damaged, the log just before.
  std::vector<std::pair<Index, Voters>> configurations = {};  // The configurations in the log, in order.
  Voters voters;                                              // The voters in this server's current configuration.
  std::uint64_t refusals = 0;  // On a leader, the most times that it has restarted replication to any one follower.
  std::vector<std::pair<NodeId, Index>> matches = {};  // On a leader, each follower's match index.
  std::optional<std::uint64_t> campaign = {};          // On a candidate, the id of its campaign.
  std::optional<Index> doubt_point = {};               // On a leader, the index at which it would end a doubt now.
  Index voters_flushed{};   // On a follower, the highest index that another voter has acknowledged to it.
  std::uint32_t reads = 0;  // How many reads it has started.
};

class Server {
 public:
  Server(NodeId self, const ServerSettings& settings);

  // ---- Inputs. take_sent() returns the messages that they produce.
  void time_out();             // The election timer runs out.
  void lose_quorum();          // A leader hears from no peer for an election timeout.
  void beat();                 // Triggers a leader's heartbeat, or the next step of a log repair.
  bool propose(char command);  // Returns false if the core refuses the proposal.
  bool change(const std::vector<NodeId>& voters);
  void read(std::uint64_t committed);  // Starts a read, which has to see this many entries.
  void finish_write();                 // The oldest pending write becomes durable.
  void crash();                        // The server loses all that is not durable, and restarts at once.
  // Like crash(), but the log also loses its last `entries` durable entries. With `knows_end`, the server knows where
  // its log had ended, as after a clean stop.
  void damage(std::size_t entries, bool knows_end);
  void deliver(const Packet& packet);

  [[nodiscard]] std::vector<Packet> take_sent();
  // Returns the id and text of the first invariant that this server has violated, if any.
  [[nodiscard]] const std::optional<std::string>& broken() const { return broken_; }

  [[nodiscard]] NodeId id() const { return self_; }
  [[nodiscard]] const raft::Core& core() const { return core_; }
  [[nodiscard]] bool has_writes() const { return !writes_.empty(); }
  [[nodiscard]] std::string code() const;
  [[nodiscard]] View view() const;

 private:
  struct Disk {
    raft::HardState hard_state;
    std::vector<raft::Entry> entries;
    std::optional<raft::Loss> loss;
    bool may_lack_last = false;
    // Copies of the log from before each damage(). Only checkers read them.
    std::vector<std::vector<raft::Entry>> former;
  };
  struct Write {
    raft::PersistToken token{};
    Term term{};
    Index last{};  // The last index that the core regards as durable after this write.
    std::optional<raft::HardState> hard_state;
    raft::Entries append;
    std::vector<Packet> then_send;
  };
  // Tracks a leader's replication to one peer. `changes` counts how often the leader has restarted that replication.
  // After a restart, the leader ignores refusals of appends whose sequence number is below `first_valid`.
  struct Course {
    NodeId peer{};
    Term term{};
    std::uint64_t first_valid = 0;
    std::uint64_t changes = 0;
  };

  [[nodiscard]] raft::Core start();
  void pass(std::int64_t microseconds);
  void collect();
  void obey(raft::Output& output);
  void finish_first();
  void queue(Write&& write);
  void put(const Write& write);
  void apply(const raft::Entry& entry);
  void follow_courses();
  void depart(raft::Envelope&& envelope, std::vector<Packet>& into);
  void release(std::vector<Packet>& packets);
  void judge_message(const Packet& packet);
  template <class Input>
  void take_judged_step(Input input);
  void find(bool holds, const char* invariant);
  [[nodiscard]] raft::Message concrete(const Packet& packet) const;
  [[nodiscard]] const Course* find_course(NodeId peer) const;
  [[nodiscard]] std::vector<Mark> marks() const;

  NodeId self_;
  ServerSettings settings_;
  unsigned lives_ = 0;
  MonoTime clock_{1'000'000};
  Disk disk_;
  raft::Core core_;
  std::deque<Write> writes_;
  std::vector<Course> courses_;
  unsigned time_outs_in_doubt_ = 0;
  std::uint32_t reads_ = 0;
  // The id of the latest election that this server has started since its last restart.
  std::uint64_t last_campaign_ = 0;
  std::vector<Packet> sent_;
  std::optional<std::string> broken_;
};

}  // namespace quorate::sim::search
