#pragma once

// A workload in which the real client library and its recipes use the full replica. In addition to the plan's faults,
// the clients themselves pause, crash, lose their network and lose replies.
//
// A run ends in two steps. First, with all sessions still open, every wait must end and every ephemeral znode must be
// deleted. Closing the sessions earlier would mask a lost wake-up or a leaked znode. Then the clients close.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/recipes/roles.hpp"
#include "simulation/sim/zookeeper/visitor.hpp"
#include "simulation/sim/zookeeper/write_probe.hpp"

namespace quorate::sim {

class RecipeWorkload : public Workload {
 public:
  RecipeWorkload(const Surroundings& around, std::uint64_t seed);
  ~RecipeWorkload() override;

  std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                      std::uint64_t seed) override;
  void begin() override;
  void stop() override;
  [[nodiscard]] std::string what_waits() const override;
  [[nodiscard]] bool changes_members() const override { return chronicle_.members().is_changing(); }
  void try_write(NodeId at, std::function<void()> on_success) override;
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override;
  [[nodiscard]] std::vector<std::string> unanswered() const override;
  [[nodiscard]] std::int64_t answer_lag_us() const override { return 10 * around_.knobs.loop_lag_us; }
  void judge() override {}  // All checks are made during the run.
  void add_to(Report& report) const override;

 protected:
  // Called for each log entry when that entry is committed.
  virtual void on_commit(const Written& /*written*/) {}
  [[nodiscard]] Chronicle& chronicle() { return chronicle_; }
  [[nodiscard]] RecipeChecker& checker() { return checker_; }
  [[nodiscard]] const std::vector<ReplicaServer*>& servers() const { return servers_; }
  [[nodiscard]] bool has_role(RoleKind kind) const;  // Call it after begin().

 private:
  struct Machine;

  void add_machines(std::initializer_list<RoleKind> kinds);
  void start(Machine& machine);
  void crash(Machine& machine, std::int64_t down_us);
  void strike(Machine& machine);
  void supervise();
  [[nodiscard]] zk::Options draw_options(Machine& machine);
  [[nodiscard]] std::string unfinished_work() const;
  void tell(const Machine& machine, std::string_view what) const;

  Surroundings around_;
  Prng prng_;
  Chronicle chronicle_;
  RecipeChecker checker_;
  RecipeStage stage_;
  std::vector<ReplicaServer*> servers_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<Visitor>> visitors_;
  WriteProbes probes_;
  std::int64_t fault_gap_us_ = 0;  // The longest time between two faults of one client.
  bool is_closing_ = false;
};

}  // namespace quorate::sim
