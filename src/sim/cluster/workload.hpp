#pragma once

// What the servers of a world run, who uses them, and how that is judged. They may be registers, the whole
// replica with clients that speak ZooKeeper's protocol, or the state machine of a user of quorate::rsm.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "sim/checkers/report.hpp"
#include "sim/cluster/server.hpp"

namespace quorate::sim {

class Workload {
 public:
  Workload() = default;
  virtual ~Workload() = default;
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  // Servers are made in the order of their ids, before anything else happens, and outlive this.
  virtual std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                              std::uint64_t seed) = 0;
  virtual void begin() = 0;
  // No new calls; those under way come to their end.
  virtual void stop() = 0;
  // Why that end is not reached yet; empty: it is.
  [[nodiscard]] virtual std::string what_waits() const = 0;

  // Some of them has asked for other members, and that may still be carried out. No disk is to be lost meanwhile: the
  // leader may not know it yet, and count on that one (F-004).
  [[nodiscard]] virtual bool changes_members() const { return false; }

  // With everything well: a read at each of the members and a write at the leader (I-402); then who has no answer yet.
  virtual void ask_all(NodeId leader, const std::vector<NodeId>& members) = 0;
  [[nodiscard]] virtual std::vector<std::string> unanswered() const = 0;
  // What such a call may take beside round trips and flushes.
  [[nodiscard]] virtual std::int64_t answer_lag_us() const { return 0; }

  // At the end, what only the whole can tell.
  virtual void judge() = 0;
  // After that, an operator may accept a loss. `is_needed`: damage has ended the cluster; otherwise the
  // workload may stage a loss. `run_for` lets so many microseconds pass.
  virtual void go_on_after_loss(bool /*is_needed*/, const std::function<void(std::int64_t)>& /*run_for*/) {}
  virtual void add_to(Report& report) const = 0;
};

}  // namespace quorate::sim
