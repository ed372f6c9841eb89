#pragma once

// Replica is one server without its I/O. It connects the Raft core to the state machine and to the parts that admit and
// forward writes, route replies, expire sessions, time snapshots and carry out reconfigs. The parts make those
// decisions. Replica fixes the order in which they run, and decides when the server starts serving and when it halts
// because its state has diverged. Its caller, the server or the simulator, carries out Output in the order of its
// fields.
//
// Clients' writes are resent to each new leader until they are applied here, so a change of leader is a pause and not
// an error (design chapter 6).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/prng.hpp"
#include "base/result.hpp"
#include "raft/core.hpp"
#include "replica/common/mailbox.hpp"
#include "replica/common/replica_types.hpp"
#include "replica/common/submission.hpp"
#include "replica/pump.hpp"
#include "replica/sessions/expiry.hpp"
#include "wire/peer/peer_message.hpp"
#include "wire/zookeeper/server_line.hpp"

namespace quorate::replica {

class EndedSessions;
class LeaderContact;
class LogClock;
class ReconfigDriver;
class ReplyRouter;
class SessionExpirer;
class SnapshotPolicy;
class StateDigests;
class StateMachine;
class WriteAdmission;
class WriteForwarder;

class Replica {
 public:
  Replica(ReplicaConfig config, Restored restored, Prng prng);
  ~Replica();
  Replica(Replica&&) noexcept;
  Replica& operator=(Replica&&) noexcept;

  // Front 0, 1, ...: replies and events for it are posted into its mailbox; its watches are fired. Both outlive the
  // replica's use of them.
  void attach(std::uint32_t front, Mailbox& mailbox, tree::WatchTable& watches);

  // Gives the write a number in this server's stream; false: refused before it had one (too much under way, disk full,
  // the tree's budget used up, not yet serving) and the front answers with an error (Front::refused).
  [[nodiscard]] bool submit(std::uint32_t front, const Submission& submission);
  // Proposes to close a session for the operator with these credentials. Nobody is told the outcome, and the proposal
  // is void if the session is resumed first. False: there is no such session, or this server takes no writes now.
  [[nodiscard]] bool close_for_operator(SessionId session, tree::CredentialsView credentials);
  // Why submit() last returned false.
  [[nodiscard]] Refusal last_refusal() const;
  // Reports must reach the replica within SessionExpiry::report_lag_ms of `at`, and before a tick of the same turn.
  void touch(SessionId session, MonoTime at);
  // Moves time on, proposes what is due: expired sessions, containers. Once a turn, before take_output().
  void tick(MonoTime now, WallTime wall);

  // Closes the turn's batch: everything submitted since becomes one proposal with one time. What the core refuses for
  // now stays queued (design chapter 6).
  void take_output(Output& into);
  void persisted(raft::PersistToken token) { pump_->persisted(token); }
  // Whether take_output() would bring something now, without any further input: after apply() often the answers of read
  // barriers.
  [[nodiscard]] bool has_output() const;
  // The same, but entries that wait to be applied do not count.
  [[nodiscard]] bool has_batch();

  // ---- Peers (design chapter 10). Who speaks was checked by its link.

  // A message of a peer. Refused (ErrorCode::invalid, unsupported): malformed, impossible, or of a newer version; close
  // the link (S-301).
  Result<void> step(NodeId from, wire::PeerMessage&& message);
  // A link to `peer` stands, the first one or a new one: what was under way on the last one may be lost.
  void connected(NodeId peer);
  // Messages to `peer` were lost: the link has ended, or a lane was full.
  // `is_undelivered`: what was sent does not get through, though `peer` may be there (F-108).
  void unreachable(NodeId peer, bool is_undelivered = true) { core_->unreachable(peer, is_undelivered); }
  // The process of `peer` is proved gone; see raft::Core.
  void process_is_gone(NodeId peer) { core_->process_is_gone(peer); }

  // Answers to Output::log_reads, snapshot_reads and snapshot_writes, as raft::Core takes them.
  void log_read(NodeId peer, raft::LogId before, raft::Entries entries) {
    core_->log_read(peer, before, std::move(entries));
  }
  void log_unavailable(NodeId peer) { core_->log_unavailable(peer); }
  void snapshot_chunk(NodeId peer, raft::SnapshotChunk chunk) { core_->snapshot_chunk(peer, std::move(chunk)); }
  void snapshot_unavailable(NodeId peer) { core_->snapshot_unavailable(peer); }
  void snapshot_stored(const raft::SnapshotId& id, std::uint64_t offset) { core_->snapshot_stored(id, offset); }
  void snapshot_failed(const raft::SnapshotId& id) { core_->snapshot_failed(id); }

  // The good answer to Output::snapshot_install: the snapshot `id` has its name on disk, the log there was reset to its
  // point (R-606 steps 1 and 2), and this is what it holds; it replaces the whole state. Every client's connection
  // closes, and so writes under way have no known outcome. A snapshot of this server's own that is being
  // written must have been abandoned. Returns the old tree: destroying a large one takes long.
  [[nodiscard]] tree::Tree install(const raft::SnapshotId& id, const wire::SnapshotHeader& header, tree::Tree tree);

  // ---- Reads.

  // Asks for a read barrier: `id`, which is not 0, comes back in Output::reads once this server has applied everything
  // that was committed anywhere when it was asked, or in Output::refused_reads: ask again. `now`: the clock, read after
  // the request had come.
  // `by_lease`: it may rest on the leader's lease, if the cluster has leases.
  void read_index(std::uint64_t id, MonoTime now, bool by_lease = true);

  // ---- Members.

  // See raft::Core: the end of a change comes in Output::change.
  Result<void> change_members(std::vector<raft::Member> target) { return core_->change_members(std::move(target)); }
  Result<void> change_members_at_once(std::vector<raft::Member> target) {
    return core_->change_members_at_once(std::move(target));
  }
  Result<void> transfer_leadership(NodeId target) { return core_->transfer_leadership(target); }
  // This server is the only voter of a cluster that must have more before it serves (docs/internals/import.md). Until
  // it applies a configuration with another voter, it takes no client's write, lets no peer begin to serve, and expires
  // no session or container.
  [[nodiscard]] bool is_forming() const { return is_forming_; }
  // A server that is no member speaks to this one, with this data directory: a reconfig that names it admits that one
  // . May be called at any time, and again.
  void set_candidate(NodeId server, raft::Incarnation incarnation);
  // Whether a reconfig that a client submits here may leave one voter (standaloneEnabled=false). Initially not.
  void allow_single_voter(bool is_allowed);
  // Why this server, as leader, has refused a reconfig since the last call: clients get a number.
  [[nodiscard]] std::optional<std::string> take_change_refusal();
  // Whom the reconfig under way, or the configuration, names and nobody has come for: an observer may be a member
  // before it runs.
  [[nodiscard]] std::vector<wire::ServerLine> wanted_members() const;
  // Members that went without a client's asking, because they had lost their disks, and their addresses: whoever leads
  // takes them back. As this process has seen it happen, so each replica that was there knows of it.
  [[nodiscard]] const std::map<NodeId, std::string>& departed() const;
  // Whom a reconfig was to add that was refused, and none has named since: they may go on catching up, and get no vote.
  [[nodiscard]] const std::set<NodeId>& refused_joiners() const;
  // What all members can read, by what each said of itself; 0: some are not heard. A leader raises the cluster's level
  // to it.
  void set_common_level(std::uint32_t level);
  // The highest level that another member said it can read when it connected. 0 changes nothing.
  void set_member_level(NodeId member, std::uint32_t level);
  // In force, as of the applied index.
  [[nodiscard]] std::uint32_t feature_level() const;

  // ---- The state machine.

  // Applies up to `entries` committed entries, posting replies and events; true if more is left. Fewer, but at least
  // one, if they fill a mailbox: who has one with much in it lets it be drained before the next call. The writer lock,
  // where there is one, is held around this call.
  bool apply(std::size_t entries);
  // Whether apply() would do anything.
  [[nodiscard]] bool can_apply();
  // Somebody has to take his mail before more is applied.
  [[nodiscard]] bool is_mail_full() const;

  // with space low client writes are refused; what shrinks the problem goes on: resume, closeSession, expiry,
  // cleaning. With none left resume and closeSession are refused as well, rather than left without an answer.
  // `room`: bytes that the log still takes when that is not enough.
  void set_disk_space(DiskSpace space, std::uint64_t room = 0);
  // See raft::Core::set_overwrites_fail().
  void set_overwrites_fail(bool do_fail) { core_->set_overwrites_fail(do_fail); }

  // Snapshots: header and state are those of the applied index now; items follow from step_snapshot().
  [[nodiscard]] wire::SnapshotHeader snapshot_header() const;
  void begin_snapshot(std::function<void(const tree::SnapshotItem&)> write);
  bool step_snapshot(std::size_t items) { return tree().step_snapshot(items); }
  void abandon_snapshot();
  void snapshot_durable(raft::LogId point);
  // The log since the newest snapshot is longer than what a start has memory for: writes wait for the next one.
  [[nodiscard]] bool needs_snapshot() const;

  // This start has once caught up with its cluster; it goes on through changes of leader, and while there is none.
  [[nodiscard]] bool is_serving() const { return is_serving_; }
  // When this server was last in contact with a leader, itself with a quorum behind it included. Clients whose sessions
  // are at risk are let go by it.
  [[nodiscard]] MonoTime leader_contact() const;
  // When this server last heard a leader while it lagged only because of its own log flush, and none of the entries
  // waiting for that flush expired a session. Idle clients can stay that long. It falls back to zero when the
  // flush exceeds Timing::stall_us.
  [[nodiscard]] MonoTime contact_while_flushing() const;
  // The newest entry that this server knows to be committed, whether or not it has received it.
  [[nodiscard]] Index known_commit() const;
  // The applied configuration no longer has this server.
  [[nodiscard]] bool is_removed() const;
  // The log knows a later start of this server, whose disk is an old image (F-706): no write of this start counts.
  [[nodiscard]] bool is_outdated() const;
  [[nodiscard]] tree::Tree& tree();
  [[nodiscard]] const tree::Tree& tree() const;
  [[nodiscard]] const raft::Core& core() const { return *core_; }
  [[nodiscard]] Index applied() const;
  [[nodiscard]] Zxid zxid_of(Index index) const;
  [[nodiscard]] const ReplicaStats& stats() const { return *stats_; }
  [[nodiscard]] const SessionExpiry& expiry() const;  // For `dump`.
  [[nodiscard]] const EndedSessions& ended_sessions() const;
  // For `hash` (operations 2.10): digests of the tree at zxids that are multiples of 128, oldest first, of this start.
  void for_each_digest(const std::function<void(Zxid zxid, std::uint64_t digest)>& visit) const;
  // The clock of the log as of the last tick (design chapter 3).
  [[nodiscard]] WallTime log_time() const;

 private:
  [[nodiscard]] bool is_following() const { return leader_ != NodeId{} && leader_ != core_->self(); }
  // This server's state, or every server's, cannot be trusted.
  [[nodiscard]] bool is_halted() const { return divergence_ || stats_->disputed_at; }
  void notice_leader();
  void take_startup_barrier(Output& into);
  Result<void> receive(NodeId from, raft::Message&& message);
  Result<void> receive(NodeId from, wire::StreamWrites&& writes);
  Result<void> receive(NodeId from, const wire::StreamExpected& expected);
  Result<void> receive(NodeId from, const wire::SessionTouches& touches);
  Result<void> receive(NodeId from, const wire::StateDigest& digest);
  std::int64_t apply_entry(const raft::Entry& entry);
  void finish_forming();
  void broadcast_digest();
  void compare_digests(Index index);

  // A part refers only to those above it. They are on the heap so that a Replica can be moved, and so that its users do
  // not include their headers.
  std::unique_ptr<const ReplicaConfig> config_;
  std::unique_ptr<ReplicaStats> stats_;
  std::unique_ptr<StateMachine> machine_;
  std::unique_ptr<raft::Core> core_;
  std::unique_ptr<Pump> pump_;
  std::unique_ptr<LogClock> clock_;
  std::unique_ptr<SnapshotPolicy> snapshots_;
  std::unique_ptr<ReplyRouter> router_;
  std::unique_ptr<WriteForwarder> forwarder_;
  std::unique_ptr<WriteAdmission> admission_;
  std::unique_ptr<SessionExpirer> expirer_;
  std::unique_ptr<LeaderContact> contact_;
  std::unique_ptr<ReconfigDriver> reconfig_;
  std::unique_ptr<StateDigests> digests_;

  std::vector<wire::PeerEnvelope> outbox_;  // Messages besides Raft's, for the next Output.
  Term term_{};                             // This and `leader_` are as of the last notice_leader().
  NodeId leader_{};
  bool is_ready_leader_ = false;  // This server leads, and has applied an entry of its term.
  Term leases_term_{};            // The newest term whose lease setting the core has been given.
  bool is_forming_;
  bool is_serving_ = false;
  bool is_barrier_pending_ = false;  // The read barrier that a follower passes before it starts serving.
  MonoTime barrier_not_before_{};
  std::optional<std::string> divergence_;
  bool is_divergence_reported_ = false;
};

}  // namespace quorate::replica
