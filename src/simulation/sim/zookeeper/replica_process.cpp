#include "simulation/sim/zookeeper/replica_process.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"
#include "zookeeper/replica/survivor.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t container_check_ms = 1'000;
// Used to encode the loop's number in the id of a read index request: `barrier id * loops_max + loop`.
constexpr std::uint64_t loops_max = 16;
constexpr std::uint64_t main_loop_number = loops_max - 1;

// A real hold is in a cluster's first snapshot. Simulated backups have none, so it is added to the empty tree, and
// again after the first entry has replaced that tree.
void add_lock_hold(const Knobs& knobs, tree::Tree& tree) {
  if (knobs.lock_hold_ms > 0) {
    (void)tree.put_back_session({.id = replica::lock_hold_session, .timeout_ms = -knobs.lock_hold_ms});
  }
}

}  // namespace

ReplicaProcess::ReplicaProcess(NodeId id, const Surroundings& around, const Chronicle& chronicle, Counters& counters,
                               HistoryHost* history, std::function<void(std::size_t loop)> has_mail)
    : id_(id),
      around_(around),
      chronicle_(chronicle),
      counters_(counters),
      history_(history),
      has_mail_(std::move(has_mail)),
      loaded_(0) {}

formats::SnapshotSink ReplicaProcess::sink() {
  // Start from an empty tree, in case there is no snapshot. The hash secret 0 is replaced by the first log entry.
  loaded_ = tree::Tree(0);
  return wire::sink_of(loaded_);
}

replica::Restored ReplicaProcess::with_loaded_tree(node::StoredLog stored) {
  if (raw(stored.log.snapshot.index) == 0) {
    loaded_ = tree::Tree(0);  // No snapshot is in use, so discard whatever was loaded from a damaged one.
    add_lock_hold(around_.knobs, loaded_);
  }
  return replica::Restored::of(std::move(stored), std::move(loaded_));
}

Result<void> ReplicaProcess::rescue(node::StoredLog stored, const node::NewCluster& cluster,
                                    const node::WriteFirstSnapshot& write) {
  return replica::rescue_after_loss(with_loaded_tree(std::move(stored)), Prng(cluster.id.high), cluster, write);
}

void ReplicaProcess::begin(Restart restart) {
  const Knobs& knobs = around_.knobs;
  replica::ReplicaConfig config;
  static_cast<node::NodeConfig&>(config) = restart.config;
  // Sometimes limit memory to 1 byte. The server then has no room for a second tree, and must restart to load a
  // snapshot from the leader.
  config.memory_bytes = restart.prng.chance(1, 6) ? 1 : 0;
  config.term_start = wire::TermStart{.leader = id_,
                                      .switches = {.extended_types = true,
                                                   .reconfig_enabled = knobs.scenario != Scenario::files,
                                                   .leases = knobs.has_leases},
                                      .hash_secret = restart.prng.next_u64()};
  config.tick_ms = knobs.session_tick_ms;
  config.container_check_ms = container_check_ms;
  // When a session ends, servers with odd ids delete its ephemerals one at a time, and the others all at once. This
  // tests that both ways give the same state (S-213).
  config.ephemerals_a_slice = raw(id_) % 2 == 1 ? 1 : SIZE_MAX;
  config.tree_bytes_max = knobs.tree_bytes_max;
  config.wants_wide_counters = knobs.has_wide_counters && raw(id_) % 2 == 1;
  replica_.emplace(config, with_loaded_tree(std::move(restart.stored)), Prng(restart.prng.next_u64()));
  if (history_ != nullptr) {
    history_->start(*replica_, config.stream);
  }
  for (std::uint32_t loop = 0; loop < knobs.client_loops; ++loop) {
    replica::FrontConfig front;
    front.min_session_timeout_ms = 1;
    // A server without a leader enters read-only mode at once, because the delay depends on the minimum session timeout
    // above.
    front.serves_read_only = true;
    front.mail_a_call = front.events_a_call = front.event_sends_a_call = knobs.mail_a_call;
    front.carried_bytes_max = knobs.mail_a_call * 512;
    // Keep the window of in-flight writes so small that a few writes fill it, and sessions have to take turns (S-210).
    front.shared_window_bytes = knobs.mail_a_call * 32;
    front.shared_window_requests = knobs.mail_a_call;
    front.bulk_write_bytes = knobs.mail_a_call * 8;
    front.has_history = history_ != nullptr;
    front.keeper_extensions = knobs.has_keeper_extensions;
    front.super_digest = replica::digest_id(operator_secret, front.digest_algorithm);
    ClientLoop& made = loops_.emplace_back(std::move(front), replica_->tree(), Prng(restart.prng.next_u64()));
    made.front.share_cap_budgets(cap_budgets_);
    replica_->attach(loop, made.mail, made.front.watches());
  }
}

// Applies one entry at a time, so that the invariant checkers see every state.
void ReplicaProcess::apply() {
  bool has_more = true;
  while (has_more) {
    const Index before = replica_->applied();
    has_more = replica_->apply(1);
    const Index index = replica_->applied();
    if (index != before) {
      if (index == Index{1}) {
        add_lock_hold(around_.knobs, replica_->tree());
      }
      around_.trace.apply(id_, around_.judges.committed_id(index));
      around_.judges.applied(replica_->core(), index, replica_->tree().digest());
      judge_stream(index);
    }
  }
  for (std::size_t loop = 0; loop < loops_.size(); ++loop) {
    if (!loops_[loop].mail.empty()) {
      has_mail_(loop);
    }
  }
}

// a write must be skipped if it is a duplicate, follows a gap, or was sent before its server restarted. Checks
// that such a write has not advanced the sequence number that the replica keeps for that server.
void ReplicaProcess::judge_stream(Index index) const {
  const Written* written = chronicle_.find(Zxid{static_cast<std::int64_t>(raw(index))});
  if (written == nullptr || !written->stays) {
    return;
  }
  const formats::StreamPosition& due = *written->stays;
  const std::vector<formats::StreamPosition>& streams = replica_->node().state().streams().positions();
  const bool is_there = std::ranges::any_of(streams, [&due](const formats::StreamPosition& position) {
    return position.stream == due.stream && position.number == due.number;
  });
  if (around_.judges.checks("R-715", around_.judges.unless_loss_accepted()) && !is_there) {
    around_.judges.violate("R-715",
                           fmt::format("server {} executes entry {}, which is out of sequence: server {} had "
                                       "reached write {} of its start {}",
                                       raw(id_), raw(index), raw(due.stream.server), due.number, due.stream.start));
  }
}

void ReplicaProcess::take(std::size_t loop, const replica::FrontOutput& output, MonoTime now) {
  const auto [refused, by_lease] = std::pair(replica_->stats().refused_for_memory, replica_->core().reads_by_lease());
  replica_->take(static_cast<std::uint32_t>(loop), output, loops_[loop].news);
  if (output.barrier) {
    replica_->node().read_index(output.barrier->id * loops_max + loop, now, output.barrier->by_lease);
  }
  counters_.refused_for_memory += replica_->stats().refused_for_memory - refused;
  counters_.reads_by_lease += replica_->core().reads_by_lease() - by_lease;
}

void ReplicaProcess::ask_barrier(std::uint64_t id, bool by_lease, MonoTime now) {
  replica_->node().read_index(id * loops_max + main_loop_number, now, by_lease);
}

void ReplicaProcess::answer_reads(const node::Output& output) {
  if (replica_->is_complete() && !loops_.front().mail.is_tree_complete) {
    // apply() is what tells the client loops that a repair has completed the tree. Call it even with no entry to apply.
    replica_->apply(0);
  }
  const auto end = [this](std::uint64_t id, bool has_passed) {
    const std::size_t loop = id % loops_max;
    if (loop == main_loop_number) {
      on_barrier_(id / loops_max, has_passed);
      return;
    }
    loops_[loop].news.barriers.push_back({.id = id / loops_max, .has_passed = has_passed});
    if (has_passed) {  // A refusal needs no wake-up, because the loop retries at its next regular one.
      has_mail_(loop);
    }
  };
  std::ranges::for_each(output.reads, [&](std::uint64_t id) { end(id, true); });
  std::ranges::for_each(output.refused_reads, [&](std::uint64_t id) { end(id, false); });
  counters_.refused_reads += output.refused_reads.size();
}

}  // namespace quorate::sim
