#pragma once

// An exhaustive, breadth-first search of the real raft::Core in a small scope. It tries every order of messages (lost,
// repeated or reordered), timeouts, disk writes, crashes, damage, proposals and membership changes that the scope
// allows, and checks all invariants in every state. See "Exhaustive search" in docs/internals/raft.md for the
// reductions and the results.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"

namespace quorate::sim {

// A scope bounds the search by limiting how often each kind of event may happen along one path. Messages are not
// limited. Any message may be lost, or delivered any number of times at any later moment.
struct Scope {
  std::string_view name;
  std::string_view words;
  // The initial voters. The search runs only servers 1 to 3, so a voter with a higher id is always down.
  std::vector<NodeId> founders = {NodeId{1}, NodeId{2}, NodeId{3}};
  std::vector<NodeId> observers = {};
  // If set, the search starts with server 1 leading term 1, its no-op committed everywhere, and nothing in flight.
  bool has_leader = false;
  Term term_max{1};  // A server that has reached this term does not campaign.
  std::uint32_t time_outs = 0;
  std::uint32_t proposals = 0;
  std::uint32_t crashes = 0;
  std::uint32_t changes = 0;
  std::uint32_t damages = 0;  // Crashes after which a log lacks its last one or two entries.
  // How often a leader may rewind its next index for one follower after a refused append. The default is never reached.
  std::uint32_t refusals = 255;
  std::vector<std::vector<NodeId>> targets = {};  // The possible sets of voters after a membership change.
  bool has_pre_vote = true;
  bool has_step_down = true;     // A leader may lose its quorum.
  bool has_heartbeats = true;    // Without heartbeats, lost messages are not resent.
  bool disk_is_instant = false;  // If false, completing a disk write is a separate step.
  bool disk_lies = false;  // A planted bug that the search must find: a crash loses even the durable term and vote.
  // A planted bug that the search must find: a server mistakes damage for a torn write, and so loses an entry.
  bool trusts_timeout = false;
  // Lets followers commit an entry before the leader reports it committed. Production does that only for
  // entries that the follower's clients wait for, but here it applies to every entry.
  bool has_early_commit = false;
  bool has_leases = false;  // Turns on leases, with which a leader serves reads at its commit index.
  // Only server 1 may time out first. This loses nothing if the servers are interchangeable.
  bool is_symmetric = false;
  bool has_slow_links = false;  // Voters acknowledge and confirm reads to each other.
  std::uint32_t reads = 0;      // The reads that server 2 starts as a follower.
  // This voter is a quorum by its weight. The two others then need it, and it can go on without them. That gives three
  // servers the situations of five.
  NodeId heavy{};
};

[[nodiscard]] std::span<const Scope> scopes();
[[nodiscard]] const Scope* find_scope(std::string_view name);

struct SearchBounds {
  std::size_t states_max = 100'000'000;
  // A self-check of the search. For every n-th state, the path to that state is replayed without the caches, and must
  // lead to the same state. 0 turns the check off.
  std::size_t replay_every = 0;
  // Called now and then with the number of states and the depth.
  std::function<void(std::size_t, std::size_t)> progress = nullptr;
};

struct Counterexample {
  std::string invariant;          // The violated invariant, beginning with its id.
  std::vector<std::string> path;  // The shortest path to the violation, one line per step.
};

struct SearchReport {
  std::size_t states = 0;     // Distinct states.
  std::size_t steps = 0;      // Transitions between states, except those that change nothing.
  std::size_t depth = 0;      // Steps from the start to the farthest state.
  std::size_t leaders = 0;    // The number of states in which some server is the leader.
  std::size_t committed = 0;  // The most entries that any state has committed.
  std::size_t server_states = 0;
  std::size_t messages = 0;  // Distinct messages.
  std::size_t replayed = 0;
  bool is_exhausted = false;  // Every state of the scope was reached.
  std::optional<Counterexample> broken;
};

// Runs the search, which is deterministic. It stops at the first violated invariant, when the scope is exhausted, or at
// bounds.states_max. If an assertion in raft::Core fails, the steps that led there are printed before the process ends.
[[nodiscard]] SearchReport explore(const Scope& scope, const SearchBounds& bounds);

}  // namespace quorate::sim
