#pragma once

// The clients of a simulated run: each makes one call at a time, at any member, with the user's commands.

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "programs/rsm/simulation/machine_server.hpp"
#include "simulation/sim/cluster/workload.hpp"

namespace quorate::rsm {

class MachineWorkload final : public sim::Workload {
 public:
  MachineWorkload(const sim::Surroundings& around, std::uint64_t seed, const Subject& subject, LogChecker& checker,
                  TaskPlan tasks)
      : around_(around),
        subject_(subject),
        checker_(checker),
        prng_(sim::fork(seed, 4)),
        random_(seed),
        seed_(seed),
        tasks_(tasks) {}

  std::unique_ptr<sim::Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                           std::uint64_t seed) override;
  void begin() override;
  void stop() override { is_stopped_ = true; }
  [[nodiscard]] std::string what_waits() const override { return open_calls_ > 0 ? "clients wait" : ""; }
  void try_write(NodeId at, std::function<void()> on_success) override;
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override;
  [[nodiscard]] std::vector<std::string> unanswered() const override {
    return {last_calls_.begin(), last_calls_.end()};
  }
  void judge() override {}
  void add_to(sim::Report& /*report*/) const override {}

 private:
  using Then = std::function<void(bool has_succeeded)>;

  void call_later();
  void call();
  void write(MachineServer& server, Then then);
  void read(MachineServer& server, Then then);

  sim::Surroundings around_;
  const Subject& subject_;
  LogChecker& checker_;
  Prng prng_;
  Random random_;  // Passed to the user's next_command().
  std::uint64_t seed_;
  TaskPlan tasks_;
  std::vector<MachineServer*> servers_;
  std::size_t open_calls_ = 0;
  std::set<std::string> last_calls_;
  bool is_stopped_ = false;
};

}  // namespace quorate::rsm
