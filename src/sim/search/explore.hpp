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

#include "base/ids.hpp"

namespace quorate::sim {

// Limits how often each kind of event may happen along one path. Messages are not limited. Each may be lost, or be
// delivered any number of times at any later moment.
struct Scope {
  std::string_view name;
  std::string_view words;
  std::vector<NodeId> founders = {NodeId{1}, NodeId{2}, NodeId{3}};  // The initial voters. Ids above 3 never run.
  std::vector<NodeId> observers = {};
  // The search starts with server 1 leading term 1, its no-op committed everywhere, and nothing in flight.
  bool has_leader = false;
  Term term_max{1};  // A server that has reached this term does not campaign.
  std::uint32_t time_outs = 0;
  std::uint32_t proposals = 0;
  std::uint32_t crashes = 0;
  std::uint32_t changes = 0;
  std::uint32_t damages = 0;  // Crashes after which a log lacks its last one or two entries.
  // How often refused appends may make a leader back up for one follower. No scope reaches the default.
  std::uint32_t refusals = 255;
  std::vector<std::vector<NodeId>> targets = {};  // The possible sets of voters after a membership change.
  bool has_pre_vote = true;
  bool has_step_down = true;     // A leader may lose its quorum.
  bool has_heartbeats = true;    // Without heartbeats, lost messages are not resent.
  bool disk_is_instant = false;  // If false, completing a disk write is a separate step.
  bool disk_lies = false;  // A planted bug that the search must find: a crash loses even the durable term and vote.
  // A planted bug that the search must find: damage is treated as a torn write, which loses a write.
  bool trusts_timeout = false;
  // Enables early commits, as if every follower's clients waited for every entry.
  bool has_early_commit = false;
  bool has_leases = false;    // A leader may read at its commit index.
  bool is_symmetric = false;  // The servers are interchangeable, so only server 1 may time out first.
};

[[nodiscard]] std::span<const Scope> scopes();
[[nodiscard]] const Scope* find_scope(std::string_view name);

struct SearchBounds {
  std::size_t states_max = 100'000'000;
  // As a self-check, every n-th state is replayed from the start with real cores and no caches, and must come out the
  // same. 0 turns that off.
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
  std::size_t leaders = 0;    // States that have a leader.
  std::size_t committed = 0;  // The most entries that any state has committed.
  std::size_t server_states = 0;
  std::size_t messages = 0;  // Distinct messages.
  std::size_t replayed = 0;
  bool is_exhausted = false;  // Every state of the scope was reached.
  std::optional<Counterexample> broken;
};

// Runs the search, which is deterministic. It stops at the first violated invariant, when the scope is exhausted, or at
// bounds.states_max. If an assertion in the core fails, the path to it is printed before the process ends.
[[nodiscard]] SearchReport explore(const Scope& scope, const SearchBounds& bounds);

}  // namespace quorate::sim
