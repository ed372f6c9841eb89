#pragma once

// One simulated server process. It runs the production Replica, which holds the tree and the sessions. Each event loop
// that serves clients has a production Front, which implements the client protocol.

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"
#include "simulation/sim/zookeeper/history_host.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/front/caps/cap_budgets.hpp"
#include "zookeeper/replica/front/front.hpp"
#include "zookeeper/replica/replica.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::sim {

class ReplicaProcess {
 public:
  // An event loop that serves clients. Loop 0 shares the replica's thread. The other loops stand for separate threads,
  // so their messages to and from the replica are delayed.
  struct ClientLoop {
    ClientLoop(replica::FrontConfig config, tree::Tree& tree, Prng prng) : front(std::move(config), tree, prng) {}

    replica::Mailbox mail;
    replica::Front front;
    replica::FrontNews news;
  };

  // `has_mail` is called with a client loop's number when replies or events are queued for it. `history` may be null.
  ReplicaProcess(NodeId id, const Surroundings& around, const Chronicle& chronicle, Counters& counters,
                 HistoryHost* history, std::function<void(std::size_t loop)> has_mail);

  // Returns the sink that loads the snapshot at startup. begin() uses the loaded tree.
  formats::SnapshotSink sink();
  void begin(Restart restart);
  Result<void> rescue(node::StoredLog stored, const node::NewCluster& cluster, const node::WriteFirstSnapshot& write);
  [[nodiscard]] replica::Replica& replica() { return *replica_; }
  [[nodiscard]] const replica::Replica& replica() const { return *replica_; }
  [[nodiscard]] std::deque<ClientLoop>& loops() { return loops_; }
  // Passes a client loop's output to the replica: writes, session keep-alives, and any request for a read index.
  void take(std::size_t loop, const replica::FrontOutput& output, MonoTime now);
  // Applies all entries that are committed and durable on this server.
  void apply();
  void answer_reads(const node::Output& output);

  // Asks for a read barrier on behalf of the main loop. Its outcome goes to the function of tell_of_barriers().
  void ask_barrier(std::uint64_t id, bool by_lease, MonoTime now);
  void tell_of_barriers(std::function<void(std::uint64_t id, bool has_passed)> on_end) {
    on_barrier_ = std::move(on_end);
  }
  [[nodiscard]] replica::CapBudgets& cap_budgets() { return cap_budgets_; }

 private:
  [[nodiscard]] replica::Restored with_loaded_tree(node::StoredLog stored);
  void judge_stream(Index index) const;

  NodeId id_;
  Surroundings around_;
  const Chronicle& chronicle_;
  Counters& counters_;
  HistoryHost* history_;
  std::function<void(std::size_t loop)> has_mail_;
  std::function<void(std::uint64_t id, bool has_passed)> on_barrier_;
  tree::Tree loaded_;  // The tree that was last loaded through sink().
  std::optional<replica::Replica> replica_;
  replica::CapBudgets cap_budgets_;
  std::deque<ClientLoop> loops_;  // A deque, because the elements must not move.
};

}  // namespace quorate::sim
