#pragma once

// A simulated machine that runs a user's state machine.

#include <memory>
#include <optional>

#include "programs/rsm/machine/replicated_machine.hpp"
#include "programs/rsm/simulation/log_checker.hpp"
#include "programs/rsm/simulation/simulated_host.hpp"
#include "simulation/sim/cluster/server.hpp"

namespace quorate::rsm {

class MachineServer final : public sim::Server {
 public:
  using sim::Server::Server;

  // Call it before the first start. `checker` must outlive this object.
  void set_subject(const Subject& subject, LogChecker& checker, std::int64_t time_factor, const TaskFaults& faults);
  [[nodiscard]] bool takes_calls() const { return is_serving() && !is_paused(); }
  [[nodiscard]] Index applied() const { return machine_->applied(); }
  // The call's callback runs unless the process ends first.
  void submit(Call&& call, std::int64_t timeout_us);
  // Reports a failure of the checker or the state machine as a violation, which ends the run.
  void pass_on_failure();

 private:
  [[nodiscard]] const formats::ContentFormat& format() const override { return content_format; }
  [[nodiscard]] std::string unfinished_membership_work() const override;
  void boot(host::StartOptions& options, sim::Counters& counters) override;
  formats::SnapshotSink sink() override;
  node::Node& begin(sim::Restart restart, sim::Counters& counters) override;
  void apply_all() override {}  // As in a real member, the tasks run after the turn's work on a snapshot.
  [[nodiscard]] bool is_in_slow_call() const override { return task_ || is_loading(); }
  [[nodiscard]] bool is_loading() const override { return machine_->is_loading(); }
  [[nodiscard]] bool has_failed() const override { return has_thrown_; }
  [[nodiscard]] std::uint64_t true_digest() const override { return machine_->machine().digest(); }
  void answer_reads(const node::Output& output) override;
  void ended(bool power) override;
  void finish_load();
  void run_tasks();
  void end_slow_task(std::int64_t duration_us);
  void poll();
  void take_calls();
  void observe(Index index, const Command* command, const std::string* reply);
  // After the group has lost entries, the log may fork, and nothing can be compared any more.
  [[nodiscard]] bool is_checked() const {
    return around().judges.checks("I-301", around().judges.unless_rolled_back());
  }

  LogChecker* checker_ = nullptr;
  std::optional<TaskFaults> faults_;
  std::optional<SimulatedHost> host_;
  std::unique_ptr<StoredState> stored_;  // The snapshot that a start has found.
  std::optional<CallQueue> waiting_;     // `waiting_` and `machine_` exist only while a process runs.
  std::optional<ReplicatedMachine> machine_;
  std::optional<UserTask> task_;  // It has run, but its simulated time has not passed yet.
  bool has_thrown_ = false;       // An injected exception or disk fault is stopping the process.
};

}  // namespace quorate::rsm
