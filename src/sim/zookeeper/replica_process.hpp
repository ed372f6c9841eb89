#pragma once

// The whole replica as it runs in production: tree, sessions, streams, and one front for each of its client loops.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "replica/common/mailbox.hpp"
#include "replica/front/caps/cap_budgets.hpp"
#include "replica/front/front.hpp"
#include "replica/replica.hpp"
#include "sim/cluster/server.hpp"
#include "sim/cluster/surroundings.hpp"
#include "sim/zookeeper/chronicle.hpp"
#include "sim/zookeeper/history_host.hpp"
#include "wire/disk/content_format.hpp"
#include "wire/disk/snapshot_items.hpp"

namespace quorate::sim {

class ReplicaProcess {
 public:
  // A loop that serves clients. The first one is the replica's own; the others hear of it later, and it of them.
  struct ClientLoop {
    ClientLoop(replica::FrontConfig config, tree::Tree& tree, Prng prng) : front(std::move(config), tree, prng) {}

    replica::Mailbox mail;
    replica::Front front;
    replica::FrontNews news;
  };

  // `has_mail`: for the client loop of this number. `history` may be null.
  ReplicaProcess(NodeId id, const Surroundings& around, const Chronicle& chronicle, Counters& counters,
                 HistoryHost* history, std::function<void(std::size_t loop)> has_mail);

  // Takes the snapshot that a start loads, and keeps it for begin().
  formats::SnapshotSink sink();
  void begin(Restart restart);
  Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster, const node::WriteFirstSnapshot& write);
  [[nodiscard]] replica::Replica& replica() { return *replica_; }
  [[nodiscard]] const replica::Replica& replica() const { return *replica_; }
  [[nodiscard]] std::deque<ClientLoop>& loops() { return loops_; }
  // Gives the replica the writes, the touches and the barrier of a loop's front.
  void take(std::size_t loop, const replica::FrontOutput& output, MonoTime now);
  // All that is committed and durable here.
  void apply();
  void answer_reads(const node::Output& output);

 private:
  [[nodiscard]] replica::Restored with_loaded_tree(node::StoredLog stored);
  void judge_stream(Index index) const;

  NodeId id_;
  Surroundings around_;
  const Chronicle& chronicle_;
  Counters& counters_;
  HistoryHost* history_;
  std::function<void(std::size_t loop)> has_mail_;
  tree::Tree loaded_;  // What sink() took last.
  std::optional<replica::Replica> replica_;
  replica::CapBudgets cap_budgets_;
  std::deque<ClientLoop> loops_;  // They stay where they are.
};

}  // namespace quorate::sim
