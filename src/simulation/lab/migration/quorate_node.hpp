#pragma once

// QuorateNode is one Quorate server in a simulated migration. It runs the real Replica and, while it leads, the real
// migrate::Coordinator. Its disk keeps the whole log and an occasional snapshot, which the next start loads.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/lab/migration/back_member.hpp"
#include "simulation/lab/migration/stage.hpp"
#include "zookeeper/migrate/live/coordinator.hpp"
#include "zookeeper/replica/replica.hpp"

namespace quorate::lab::migration {

struct QuorateDisk {
  raft::HardState hard_state;
  std::vector<raft::Entry> log;
  std::string snapshot;  // The encoded header and items, or empty if there is no snapshot.
  std::uint64_t starts = 0;
  MarkOnDisk mark;
};

class QuorateNode final : public Node {
 public:
  QuorateNode(Stage& stage, Id number, QuorateDisk& disk)
      : Node(stage.world, stage.server(number)), stage_(stage), number_(number), disk_(disk) {}

  void start() override;
  void on_payload(Id from, const Payload& payload) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void describe(NodeState& /*state*/) const override {}

  // The following functions require that the node is up.
  [[nodiscard]] const replica::Replica& replica() const { return *replica_; }
  [[nodiscard]] migrate::Coordinator* coordinator();
  // Null unless the stage goes back to ZooKeeper.
  [[nodiscard]] BackMember* back() const { return back_.get(); }
  // Submits a client's write, and returns whether the server takes it.
  bool try_write();
  // Whether this leader was set to replicate one entry per round trip, and a follower does not keep up.
  [[nodiscard]] bool has_throttled_backlog() const;

 private:
  void turn();
  void coordinate();
  void drain_mail();
  void carry_out(const node::Output& output);
  void note_steps(const raft::Entries& entries, bool is_durable);
  void read_log(const raft::LogRead& read);
  void step_snapshot();

  Stage& stage_;
  const Id number_;
  QuorateDisk& disk_;
  tree::WatchTable watches_;
  replica::Mailbox mail_;
  std::unique_ptr<replica::Replica> replica_;
  std::unique_ptr<migrate::Coordinator> coordinator_;
  std::unique_ptr<BackMember> back_;
  Term term_{};                                                 // The term in which `coordinator_` was created.
  std::map<Id, std::pair<migrate::SealerReport, Time>> polls_;  // Unanswered polls and their deadlines, by sealer.
  std::optional<std::string> snapshot_;                         // The snapshot that is being written, if any.
};

}  // namespace quorate::lab::migration
