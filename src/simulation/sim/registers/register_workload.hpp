#pragma once

// The workload of `--program registers`. It has two groups of clients. One makes linearizable reads, and the other
// reads a server's local state, which may be stale.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/registers/clients.hpp"
#include "simulation/sim/registers/register_server.hpp"
#include "simulation/sim/registers/replay.hpp"

namespace quorate::sim {

class RegisterWorkload final : public Workload {
 public:
  RegisterWorkload(const Surroundings& around, std::uint64_t seed) : around_(around), seed_(seed) {}

  std::unique_ptr<Server> make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                      std::uint64_t seed) override;
  void begin() override;
  void stop() override;
  [[nodiscard]] std::string what_waits() const override;
  void try_write(NodeId at, std::function<void()> on_success) override;
  void ask_all(NodeId leader, const std::vector<NodeId>& members) override;
  [[nodiscard]] std::vector<std::string> unanswered() const override;
  void judge() override;
  void add_to(Report& report) const override;

 private:
  Reply answer_to(const std::string& call, std::optional<Index> floor);
  void judge_history(RuleId invariant, Verdict verdict, const std::string& words);

  Surroundings around_;
  std::uint64_t seed_;
  std::vector<RegisterServer*> servers_;
  Replay replay_;
  std::vector<std::unique_ptr<Clients>> clients_;  // One group per read level.
  std::set<std::string> open_;                     // The calls of ask_all() that have no reply yet.
  std::uint64_t probes_ = 0;
  std::uint64_t undecided_histories_ = 0;
  bool is_weak_stale_ = false;
};

}  // namespace quorate::sim
