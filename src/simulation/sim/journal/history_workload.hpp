#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/journal/history_roles.hpp"
#include "simulation/sim/journal/journal_host.hpp"
#include "simulation/sim/zookeeper/visitor.hpp"
#include "simulation/sim/zookeeper/write_probe.hpp"

namespace quorate::sim {

// A workload that runs the full replica with a history journal on each server. Its clients use the real client library
// to write, follow a change feed, read past states and undo changes. Meanwhile they suffer network outages, crashes and
// lost replies. A run ends when every feed has reached the last change.
class HistoryWorkload final : public Workload {
 public:
  HistoryWorkload(const Surroundings& around, std::uint64_t seed);
  ~HistoryWorkload() override;

  std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                      std::uint64_t seed) override;
  void begin() override;
  void stop() override;
  [[nodiscard]] std::string what_waits() const override;
  [[nodiscard]] bool changes_members() const override { return chronicle_.members().is_changing(); }
  void try_write(NodeId at, std::function<void()> on_success) override;
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override;
  [[nodiscard]] std::vector<std::string> unanswered() const override { return unanswered_of(visitors_); }
  [[nodiscard]] std::int64_t answer_lag_us() const override { return 10 * stage_.around.knobs.loop_lag_us; }
  void judge() override {}  // All checks are made during the run.
  void add_to(Report& report) const override;

 private:
  struct Client;

  void start(Client& client);
  void strike(Client& client);
  void close_when_done();
  [[nodiscard]] std::string unfinished_work() const;

  Prng prng_;
  Chronicle chronicle_;
  HistoryChecker checker_;
  HistoryStage stage_;
  std::vector<ReplicaServer*> servers_;
  std::vector<std::unique_ptr<JournalHost>> hosts_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<Visitor>> visitors_;
  WriteProbes probes_;
  bool is_closing_ = false;
};

}  // namespace quorate::sim
