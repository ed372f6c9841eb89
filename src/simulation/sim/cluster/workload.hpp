#pragma once

// The application that the simulated servers run, with its clients and its checks. It may be the registers, the whole
// replica with clients that speak ZooKeeper's protocol, or the state machine of a user of quorate::rsm.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/checkers/report.hpp"
#include "simulation/sim/cluster/server.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Workload : private Immovable {
 public:
  virtual ~Workload() = default;

  // Servers are created first, in the order of their ids. They outlive the workload.
  virtual std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                              std::uint64_t seed) = 0;
  virtual void begin() = 0;
  // Does the operator's work in the profile `routine`. `run_for` advances the simulation by the given microseconds.
  virtual void operate(const std::function<void(std::int64_t)>& /*run_for*/) {}
  // Stops making new calls. Calls in progress continue.
  virtual void stop() = 0;
  // Describes what is still unfinished after stop(), or returns an empty string.
  [[nodiscard]] virtual std::string what_waits() const = 0;

  // Returns whether a client has requested a membership change that may still take effect. The nemesis must not wipe a
  // disk meanwhile, because the new configuration might need that server for a majority (F-004).
  [[nodiscard]] virtual bool changes_members() const { return false; }

  // Lets a new client make one attempt at a write through this server, which may be down (I-407).
  virtual void try_write(NodeId at, std::function<void()> on_success) = 0;

  // After healing, ask_all() sends a read to each member and a write to the leader (I-402). unanswered() then lists the
  // calls that have no reply yet.
  virtual void ask_all(NodeId leader, const std::vector<NodeId>& members) = 0;
  [[nodiscard]] virtual std::vector<std::string> unanswered() const = 0;
  // Returns the time that a call of ask_all() may take in addition to round trips and flushes.
  [[nodiscard]] virtual std::int64_t answer_lag_us() const { return 0; }

  // Runs the final checks, which need the history of the whole run.
  virtual void judge() = 0;
  // Continues the run after judge() with an operator who accepts a data loss. `is_needed` is true if damage has
  // already stopped the cluster. If it is false, the workload may cause a loss itself. `run_for` advances the
  // simulation by the given microseconds.
  virtual void go_on_after_loss(bool /*is_needed*/, const std::function<void(std::int64_t)>& /*run_for*/) {}
  virtual void add_to(Report& report) const = 0;
};

}  // namespace quorate::sim
