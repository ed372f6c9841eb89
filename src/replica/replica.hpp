#pragma once

// Replica is ZooKeeper as an application of the replicated log: one server without its I/O. It owns a node::Node, and
// connects it to the state machine and to the parts that admit writes, route replies and expire sessions. The parts
// make those decisions.
//
// Fronts bring their clients' writes here. Peers, the disk and time go to node(), whose caller applies entries through
// apply() below.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "node/node.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/common/replica_types.hpp"
#include "replica/common/submission.hpp"
#include "replica/state/service_state.hpp"
#include "wire/entry/erasure.hpp"
#include "wire/migration/state.hpp"

namespace quorate::replica {

struct FrontNews;
class Completeness;
class FrontOutput;
class MigrationProposer;
class ReconfigDriver;
class ReplyRouter;
class SessionExpirer;
class StateMachine;
class WriteAdmission;
class WriteQueue;

// A tree that is being loaded from the leader's snapshot, or the one that it has replaced.
struct DetachedTree final : node::DetachedState {
  explicit DetachedTree(tree::Tree from = tree::Tree::for_loading()) : tree(std::move(from)) {}
  [[nodiscard]] formats::SnapshotSink sink() override;

  tree::Tree tree;
};

class Replica final : private node::Application {
 public:
  Replica(ReplicaConfig config, Restored restored, Prng prng);
  ~Replica() override;

  [[nodiscard]] node::Node& node() { return node_; }
  [[nodiscard]] const node::Node& node() const { return node_; }
  [[nodiscard]] const raft::Core& core() const { return node_.core(); }
  [[nodiscard]] Index applied() const { return node_.applied(); }
  [[nodiscard]] ServiceState service() const { return {node_, migration()}; }
  // False while the tree may lack what this server once had. No port may show it or its history then.
  [[nodiscard]] bool is_complete() const;

  // ---- Clients.
  // Registers a Front; they are numbered from 0. Its replies and events go to `mailbox`, and applying entries triggers
  // its `watches`. Both must outlive the replica's use of them.
  void attach(std::uint32_t front, Mailbox& mailbox, tree::WatchTable& watches);
  // Takes the touches and the writes of a front's output, as the three functions below do. Refusals go to `news`.
  void take(std::uint32_t front, const FrontOutput& output, FrontNews& news);
  // Gives the write a number in this server's stream. Returns false if it is refused: too many writes are in flight,
  // the disk or the tree's memory is full, or the server is not serving yet. The front then replies with an error.
  [[nodiscard]] bool submit(std::uint32_t front, const Submission& submission);
  // Why submit() last returned false.
  [[nodiscard]] Refusal last_refusal() const;
  // Reports must reach the replica within SessionExpiry::report_lag_ms of `at`, and before a tick of the same turn.
  void touch(SessionId session, MonoTime at);

  // ---- Operators. Nobody is told the outcome of these proposals, and they may be lost with a leader's term. False:
  // this server takes no writes now, or a member is not known to support the feature level.
  // Closes a session for the operator with these credentials, unless it is resumed first. False also if there is none.
  [[nodiscard]] bool close_for_operator(SessionId session, tree::CredentialsView credentials);
  // Sets the cluster time. See wire::TimeSetting.
  [[nodiscard]] bool correct_time(WallTime time, WallTime since);
  // Has every member erase its history before this time on the log's clock (H-311).
  [[nodiscard]] bool propose_erasure(std::int64_t before_ms);
  // A log time before which lies everything that was written before `time`, which is from a right clock. While the
  // cluster time is wrong it may cover more, because erasing too much is the lesser evil.
  [[nodiscard]] std::int64_t log_time_for_erasure(std::int64_t time) const;
  // The part through which a live migration proposes its steps (docs/internals/spec/live-migration.md).
  [[nodiscard]] MigrationProposer& migration_steps() { return *migration_steps_; }

  // ---- The state machine.
  // Applies up to `entries` committed entries, posts their replies and events, and returns whether more are waiting.
  // It stops early, after at least one, when a mailbox is full. The caller holds the writer lock, if there is one.
  // Each call also does one slice of what the end of a large session has left (S-213), which counts as waiting.
  bool apply(std::size_t entries);
  // Whether apply() would do anything.
  [[nodiscard]] bool can_apply();
  // Whether a front must drain its mailbox before the next call of apply().
  [[nodiscard]] bool is_mail_full() const;
  // Tells `sink` what each entry does from now on (H-206). It must outlive the replica's use of it.
  void record_changes(tree::ChangeSink& sink);

  [[nodiscard]] tree::Tree& tree();
  [[nodiscard]] const tree::Tree& tree() const;
  [[nodiscard]] Zxid zxid_of(Index index) const;
  [[nodiscard]] const wire::MigrationState& migration() const;
  // What the applied entries have erased of the history.
  [[nodiscard]] const wire::Erasure& erasure() const;
  // For `hash` (operations 2.10): digests of the tree at zxids that are multiples of 128, oldest first, of this start.
  void for_each_digest(const std::function<void(Zxid zxid, std::uint64_t digest)>& visit) const;
  // The part that expires sessions and deletes containers. A ready leader's loop wakes up for its deadline.
  [[nodiscard]] const SessionExpirer& expirer() const { return *expirer_; }
  [[nodiscard]] const ReplicaStats& stats() const { return stats_; }

 private:
  bool execute(const node::Committed& committed) override;
  void prefetch(std::span<const raft::Entry> entries) override;
  [[nodiscard]] std::uint64_t digest() const override;
  [[nodiscard]] node::StateSize size() const override;
  [[nodiscard]] Settings settings() const override;
  void complete_header(formats::SnapshotHeader& header) const override;
  void begin_snapshot(formats::ItemWriter write) override;
  bool step_snapshot(std::size_t items) override;
  void abandon_snapshot() override;
  bool step_check(std::size_t items) override;
  [[nodiscard]] bool is_intact() const override;
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override;
  void install(const formats::SnapshotHeader& header, node::DetachedState& state) override;
  void on_tick(std::int64_t interval_us, bool is_ready_leader) override;
  void on_event(Event event) override;
  void report(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out) override;
  Result<void> on_report(ByteView bytes, bool is_obsolete) override;

  [[nodiscard]] bool takes_operators_write(std::size_t bytes) const;
  [[nodiscard]] bool propose_correction(wire::CommandKind kind, ByteView request);

  // A part refers only to those above it. They are on the heap so that the users of this class do not include their
  // headers.
  const ReplicaConfig config_;
  ReplicaStats stats_;
  std::unique_ptr<Completeness> completeness_;
  node::Node node_;
  std::unique_ptr<StateMachine> machine_;
  std::unique_ptr<ReplyRouter> router_;
  std::unique_ptr<WriteQueue> queue_;
  std::unique_ptr<WriteAdmission> admission_;
  std::unique_ptr<SessionExpirer> expirer_;
  std::unique_ptr<ReconfigDriver> reconfig_;
  std::unique_ptr<MigrationProposer> migration_steps_;
  std::int64_t removal_work_ = 0;  // Of the current call of apply().
};

}  // namespace quorate::replica
