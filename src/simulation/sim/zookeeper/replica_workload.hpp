#pragma once

// The workload of `--program replica`. Servers run the full replica, and clients (class User) speak ZooKeeper's
// protocol.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/zookeeper/capped_neighbour.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"
#include "simulation/sim/zookeeper/loss_trial.hpp"
#include "simulation/sim/zookeeper/read_only_client.hpp"
#include "simulation/sim/zookeeper/time_checker.hpp"
#include "simulation/sim/zookeeper/user.hpp"
#include "simulation/sim/zookeeper/visitor.hpp"
#include "simulation/sim/zookeeper/write_probe.hpp"

namespace quorate::sim {

class ReplicaWorkload : public Workload {
 public:
  ReplicaWorkload(const Surroundings& around, std::uint64_t seed);
  ~ReplicaWorkload() override;

  std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                      std::uint64_t seed) override;
  void begin() override;
  void stop() override {
    society_.is_over = true;
    society_.calm_since = around_.scheduler.now();
    times_.stop();
  }
  [[nodiscard]] std::string what_waits() const override;
  [[nodiscard]] bool changes_members() const override;
  void try_write(NodeId at, std::function<void()> on_success) override;
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override;
  [[nodiscard]] std::vector<std::string> unanswered() const override;
  [[nodiscard]] std::int64_t answer_lag_us() const override;
  void judge() override;
  void go_on_after_loss(bool is_needed, const std::function<void(std::int64_t)>& run_for) override;
  void add_to(Report& report) const override;

 protected:
  [[nodiscard]] const Society& society() const { return society_; }

 private:
  void judge_expiry(Term term, const Written& written);
  void judge_held_write(const Written& written);

  Surroundings around_;
  std::uint64_t seed_;
  Chronicle chronicle_;
  std::vector<ReplicaServer*> servers_;
  Society society_;
  TimeChecker times_;
  std::vector<std::unique_ptr<User>> users_;
  std::unique_ptr<CappedNeighbour> neighbour_;  // Null unless the run tests rate limits.
  std::vector<std::unique_ptr<ReadOnlyClient>> readers_;
  std::vector<std::unique_ptr<Visitor>> visitors_;
  WriteProbes probes_;
  LossTrial loss_trial_{around_, servers_, fork(seed_, 424)};
  std::uint64_t undecided_histories_ = 0;
  std::uint64_t level_rises_ = 0;
  std::uint64_t writes_during_hold_ = 0;
  std::uint64_t keeper_writes_ = 0;
  std::uint64_t subtrees_removed_ = 0;  // Recursive removals that deleted more than one znode.
};

}  // namespace quorate::sim
