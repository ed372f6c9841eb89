#pragma once

// The workload of the profile `routine`. It runs the servers and clients of any cluster program, and adds an operator
// who carries out the plan's tasks one after another. After each task the cluster must be in full health.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/plan/faults.hpp"
#include "simulation/sim/routine/fleet.hpp"
#include "simulation/sim/routine/operator_session.hpp"
#include "simulation/sim/routine/routine_checker.hpp"

namespace quorate::sim {

class RoutineWorkload final : public Workload {
 public:
  // `plan` must outlive the run.
  RoutineWorkload(const Plan& plan, const Surroundings& around, std::unique_ptr<Workload> program)
      : plan_(plan), program_(std::move(program)), fleet_(around) {}

  std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                      std::uint64_t seed) override;
  void begin() override { program_->begin(); }
  void operate(const std::function<void(std::int64_t)>& run_for) override;
  void stop() override { program_->stop(); }
  [[nodiscard]] std::string what_waits() const override { return program_->what_waits(); }
  [[nodiscard]] bool changes_members() const override { return program_->changes_members(); }
  void try_write(NodeId at, std::function<void()> on_success) override {
    program_->try_write(at, std::move(on_success));
  }
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override { program_->ask_all(leader, members); }
  [[nodiscard]] std::vector<std::string> unanswered() const override { return program_->unanswered(); }
  [[nodiscard]] std::int64_t answer_lag_us() const override { return program_->answer_lag_us(); }
  void judge() override { program_->judge(); }
  void add_to(Report& report) const override;

 private:
  void list_goals();
  void carry_out(const Fault& task);
  void count_age();

  const Plan& plan_;
  std::unique_ptr<Workload> program_;
  Fleet fleet_;
  RoutineChecker checker_{fleet_};
  std::vector<ReplicaServer*> replicas_;    // The list is empty in the program `registers`.
  std::optional<OperatorSession> session_;  // The session exists only if there are replicas.
};

}  // namespace quorate::sim
