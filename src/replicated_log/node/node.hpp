#pragma once

// Node is one member of a replicated log, without its I/O and without any knowledge of what the commands mean. It
// connects the Raft core to an Application, and to components for write forwarding, timestamps, disk space, snapshot
// scheduling, digest comparison and membership changes. Node fixes the order in which these components run. It also
// decides when the server starts serving, and when the server halts because its state has diverged.
//
// A command that is submitted to writes() is resent to each new leader until it is applied here, and is executed
// exactly once. A change of leader is therefore a pause and not an error (design chapter 6).
//
// In each iteration of its event loop (a turn), the server or the simulator passes in what has arrived, calls tick()
// and take_output(), carries out the Output in the order of its fields, and calls apply(). host::StorageService does
// the disk work, and tells disk() and core() how much space is left. Only one thread may use a node.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/node/application.hpp"
#include "replicated_log/node/common/pump.hpp"
#include "replicated_log/node/members/change_driver.hpp"
#include "replicated_log/node/members/feature_levels.hpp"
#include "replicated_log/node/state/clock_keeper.hpp"
#include "replicated_log/node/state/history_gate.hpp"
#include "replicated_log/node/state/leader_contact.hpp"
#include "replicated_log/node/state/snapshot_policy.hpp"
#include "replicated_log/node/state/state_digests.hpp"
#include "replicated_log/node/writes/disk_admission.hpp"
#include "replicated_log/node/writes/write_forwarder.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/prng.hpp"

namespace quorate::node {

class Node : private Immovable {
 public:
  // `application` and `format` must outlive the node. The constructor does not call the application. `config` must have
  // the lease setting of the restored state. `term_start` is the payload of the no-op entry with which this server
  // begins each term that it leads.
  Node(Application& application, const formats::ContentFormat& format, const NodeConfig& config, StoredLog stored,
       Blob term_start, Prng prng);

  // ---- One iteration of the event loop.
  // Handles a peer's message; the link has verified the sender. Fails if the message is malformed, impossible
  // or of a newer version, and the caller must then close the link (S-301).
  Result<void> step(NodeId from, formats::PeerMessage&& message);
  // A link to `peer` has been established. Messages in flight on the previous link may have been lost.
  void connected(NodeId peer);
  // The write with this token, and every earlier one, is on disk.
  void persisted(raft::PersistToken token) { pump_.persisted(token); }
  // Asks for a read barrier. `id` must not be 0. It comes back in Output::reads once this server has applied
  // everything that was committed anywhere at the time of the call. If it comes back in Output::refused_reads, ask
  // again. `now` must be read after the request has arrived. With `by_lease`, the barrier may rely on the leader's
  // lease, if the cluster uses leases.
  void read_index(std::uint64_t id, MonoTime now, bool by_lease = true);
  // Advances time. Call it once per loop iteration, before take_output().
  void tick(MonoTime now, WallTime wall);
  // Returns the effects to carry out. Everything submitted since the last call becomes one proposal with one timestamp.
  // Commands that the core cannot accept yet stay queued.
  void take_output(Output& into);
  // Whether take_output() would return anything without further input. For example, apply() may have completed reads.
  [[nodiscard]] bool has_output() const;
  // Like has_output(), but ignores entries that are waiting to be applied.
  [[nodiscard]] bool has_batch();
  // Has the application execute up to `entries` committed entries, and returns whether more are waiting.
  bool apply(std::size_t entries);
  [[nodiscard]] bool can_apply() { return !pump_.committed().empty() && !divergence_; }

  // ---- Snapshots. A snapshot captures the header and the state at the current applied index.
  // Application::step_snapshot() then writes its items. Every snapshot is either abandoned or becomes durable.
  [[nodiscard]] formats::SnapshotHeader snapshot_header() const;
  void begin_snapshot(formats::ItemWriter write);
  void abandon_snapshot();
  void snapshot_durable(raft::LogId point);
  // Call it after a snapshot or a scrub has traversed the whole state. Returns false if the state is corrupt, in which
  // case this server has diverged.
  bool confirm_state();
  // Halts this server until an operator has chosen between its history and another one.
  void halt_for_other_history(std::string reason) {
    divergence_ = {.kind = Divergence::Kind::history, .reason = std::move(reason)};
  }
  // Completes Output::snapshot_install by replacing the whole state. The caller must first make the snapshot `id`
  // durable, reset the stored log to the snapshot's index (R-606 steps 1 and 2), and abandon any snapshot being
  // written. `state` comes from Application::load(). It holds the old state afterwards, so that the slow destruction
  // can run elsewhere.
  void install(const raft::SnapshotId& id, const formats::SnapshotHeader& header, DetachedState& state);

  // ---- Status.
  // Whether this process has caught up with its cluster. It stays true through elections and without a leader.
  [[nodiscard]] bool is_serving() const { return is_serving_; }
  // Whether this server is the only voter of a cluster that needs more voters before it may serve. Until this
  // server applies a configuration with another voter, it accepts no forwarded write and lets no peer begin to serve.
  [[nodiscard]] bool is_forming() const { return is_forming_; }
  // This server leads, and has applied all that earlier leaders committed.
  [[nodiscard]] bool is_ready_leader() const;
  // This server's state differs from the majority's, or there is no majority with one state.
  [[nodiscard]] bool has_diverged() const { return divergence_.has_value(); }
  [[nodiscard]] bool is_halted() const { return divergence_ || stats_.disputed_at; }
  // Whether the log holds writes from a later start of this server, which means that this disk is an old image (F-706).
  // All writes of this process are then ignored.
  [[nodiscard]] bool is_outdated() const { return state_.streams().next(config_.stream) == 0; }
  // The leader and term as of the last tick() or take_output(). The application has been notified of them.
  [[nodiscard]] NodeId leader() const { return leader_; }
  [[nodiscard]] Term term() const { return term_; }
  [[nodiscard]] Index applied() const { return state_.applied(); }
  [[nodiscard]] const NodeStats& stats() const { return stats_; }

  // ---- The components.
  // Gives direct access to the core, for inputs that Node need not see: lost links, answers from the disk, leadership
  // transfers and membership changes. Only src/replicated_log/node and src/replicated_log/host may call this, which
  // tools/tidy.py checks.
  [[nodiscard]] raft::Core& mutable_core() { return core_; }
  [[nodiscard]] const raft::Core& core() const { return core_; }
  [[nodiscard]] Application& application() const { return application_; }
  [[nodiscard]] AppliedState& state() { return state_; }
  [[nodiscard]] const AppliedState& state() const { return state_; }
  [[nodiscard]] WriteForwarder& writes() { return forwarder_; }
  [[nodiscard]] const WriteForwarder& writes() const { return forwarder_; }
  [[nodiscard]] ClockKeeper& clock() { return clock_; }
  [[nodiscard]] const ClockKeeper& clock() const { return clock_; }
  [[nodiscard]] DiskAdmission& disk() { return disk_; }
  [[nodiscard]] const DiskAdmission& disk() const { return disk_; }
  [[nodiscard]] FeatureLevels& levels() { return levels_; }
  [[nodiscard]] const FeatureLevels& levels() const { return levels_; }
  [[nodiscard]] HistoryGate& gate() { return gate_; }
  [[nodiscard]] const HistoryGate& gate() const { return gate_; }
  [[nodiscard]] ChangeDriver& changes() { return changes_; }
  [[nodiscard]] const SnapshotPolicy& snapshots() const { return snapshots_; }
  [[nodiscard]] const LeaderContact& contact() const { return contact_; }

 private:
  [[nodiscard]] bool is_following() const { return leader_ != NodeId{} && leader_ != core_.self(); }
  void report_divergence(Output& into);
  void notice_leader();
  void take_startup_barrier(Output& into);
  Result<void> receive(NodeId from, raft::Message&& message);
  Result<void> receive(NodeId from, formats::StreamWrites&& writes);
  Result<void> receive(NodeId from, const formats::StreamExpected& expected);
  Result<void> receive(NodeId from, const formats::ApplicationMessage& message);
  Result<void> receive(NodeId from, const formats::StateDigest& digest);
  Result<void> receive(NodeId from, formats::ClockReading&& reading);
  Result<void> receive(NodeId from, formats::Standing&& standing);
  bool apply_entry(const raft::Entry& entry);
  void finish_forming();
  [[nodiscard]] formats::StateDigest digest() const;
  void broadcast_digest();
  void compare_digests(Index index);

  // Each component refers only to the components that are declared above it.
  Application& application_;
  const NodeConfig config_;
  NodeStats stats_;
  AppliedState state_;
  raft::Core core_;
  Pump pump_{core_};
  HistoryGate gate_;
  ClockKeeper clock_;
  SnapshotPolicy snapshots_;
  WriteForwarder forwarder_{config_.stream, core_, state_, clock_.log_clock(), stats_};
  DiskAdmission disk_;
  LeaderContact contact_{config_.stream, core_, state_, clock_.log_clock()};
  FeatureLevels levels_{core_, state_, forwarder_, config_.pinned_level};
  ChangeDriver changes_{core_, state_, forwarder_};
  StateDigests digests_{core_.self()};

  std::vector<formats::PeerEnvelope> outbox_;  // Messages besides Raft's, for the next Output.
  Term term_{};
  NodeId leader_{};
  bool is_ready_leader_ = false;  // This server leads, and has applied an entry of its term.
  Term leases_term_{};            // The newest term whose lease setting the core has been given.
  bool is_forming_;
  bool is_serving_ = false;
  bool is_barrier_pending_ = false;  // A follower has requested the read barrier that it must pass before serving.
  MonoTime barrier_not_before_{};
  std::optional<Divergence> divergence_;
  bool is_divergence_reported_ = false;
};

}  // namespace quorate::node
