#pragma once

// ReplicatedMachine runs a user's StateMachine as an application of the replicated log. Its clock, threads and files
// are those of a MachineHost, so a member and the simulator run the same code. Only one thread at a time may use it.
//
// The node never calls the user's code. That code is handed out as tasks, one at a time, and the node applies an entry
// when its task has ended. So the state machine is at the node's applied index whenever no task is out, except
// after the node has installed a snapshot. Until that is loaded, nothing is applied or saved, and only local reads run.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "programs/rsm/machine/call_queue.hpp"
#include "programs/rsm/machine/open_calls.hpp"
#include "programs/rsm/machine/stall_watch.hpp"
#include "programs/rsm/machine/state_loader.hpp"
#include "programs/rsm/machine/state_saver.hpp"
#include "replicated_log/node/node.hpp"

namespace quorate::rsm {

class ReplicatedMachine final : private node::Application {
 public:
  // Takes the job out of `state`. `host` outlives this object. `stall_us` is the timeout of the StallWatch.
  ReplicatedMachine(MachineHost& host, StoredState& state, const node::NodeConfig& config, node::StoredLog stored,
                    Prng prng, std::int64_t stall_us);

  // Takes the queued calls that can proceed, and fails those that have timed out. Call this once per loop iteration,
  // before taking the node's output.
  void take_calls(CallQueue& waiting, MonoTime now);
  void on_output(const node::Output& output, MonoTime now) { calls_.on_output(output, is_loading(), now); }

  // ---- Tasks. Run each one, and pass it to end_task() before the next one begins.
  // Returns the first load, the save of a snapshot that has begun, or else the next entries.
  [[nodiscard]] std::optional<UserTask> begin_work(MonoTime now);
  // Returns the callback of a call that has ended.
  [[nodiscard]] std::optional<UserTask> begin_callback(MonoTime now);
  [[nodiscard]] UserTask begin_task(UserTask::Work work, MonoTime now);
  void end_task(UserTask& task);
  // Call this between tasks. Returns whether it has put a loaded state into use.
  bool finish_load();
  // Asks a running save() or load() to return, because the member stops.
  void abandon_jobs();
  // Applies entries without a turn in between, for a node that has no peers. Returns whether more are waiting.
  bool apply_alone();
  // Ends all calls and runs their callbacks, because the node has stopped.
  void abandon_calls(const std::string& reason);

  [[nodiscard]] bool is_stuck(MonoTime now) const { return stalls_.is_stuck(now); }
  // Says which task or load is running, and since when. There must be one.
  [[nodiscard]] std::string describe_task() const;
  // Returns the member to which this leader must hand over now because it is stuck, or 0.
  [[nodiscard]] NodeId take_successor(MonoTime now);
  // The number of snapshots that the user's code has failed to save.
  [[nodiscard]] std::uint64_t failed_saves() const { return failed_saves_; }

  [[nodiscard]] node::Node& node() { return node_; }
  [[nodiscard]] OpenCalls& calls() { return calls_; }
  [[nodiscard]] const OpenCalls& calls() const { return calls_; }
  [[nodiscard]] StateSaver& saver() { return saver_; }
  [[nodiscard]] bool is_loading() const { return state_.is_loading(); }
  // Returns false until the first load has succeeded. machine() requires a state.
  [[nodiscard]] bool has_state() const { return state_.instance() != nullptr; }
  [[nodiscard]] const StateMachine& machine() const { return *state_.instance()->machine; }
  // The last entry that the state machine is known to have.
  [[nodiscard]] Index applied() const { return applied_; }
  // Returns true if this member's log shows its removal, or if it has no leader and a peer has reported its removal.
  [[nodiscard]] bool is_removed() const;
  void note_removal_by_peer() { is_removed_by_peer_ = true; }
  [[nodiscard]] bool is_serving() const;
  // Returns true if this member has caught up, and is a voter with its current data directory.
  [[nodiscard]] bool is_voter() const;
  // Is set if the user's code has failed or the members' states differ. After that, nothing may be applied or read.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }

 private:
  bool execute(const node::Committed& committed) override;
  void request_members(const node::Committed& committed);
  void refuse_members(const node::Committed& committed);
  void follow_members();
  void notice_failure();
  [[nodiscard]] std::string obstacle() const;
  void report(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out) override;
  quorate::Result<void> on_report(ByteView bytes, bool is_obsolete) override;
  // It is right at the indexes at which the members compare it, and they ignore it at all others.
  [[nodiscard]] std::uint64_t digest() const override { return digest_; }
  [[nodiscard]] node::StateSize size() const override;
  [[nodiscard]] Settings settings() const override { return {.last_time = time_, .allows_reconfig = true}; }
  void complete_header(formats::SnapshotHeader& header) const override;
  [[nodiscard]] bool may_snapshot() const override;
  void begin_snapshot(formats::ItemWriter write) override;
  bool step_snapshot(std::size_t items) override;
  [[nodiscard]] bool is_snapshot_waiting() const override { return saver_.is_waiting(); }
  [[nodiscard]] std::optional<quorate::Error> snapshot_failure() const override { return save_failure_; }
  [[nodiscard]] formats::AttachedFiles take_attachments() override;
  void abandon_snapshot() override { saver_.abandon(); }
  [[nodiscard]] bool is_intact() const override { return !failure_; }
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override;
  void install(const formats::SnapshotHeader& header, node::DetachedState& state) override;

  MachineHost& host_;
  const bool is_memory_limited_;  // If set, the log is not allowed to grow as large as the state.
  WallTime time_;                 // The time of the last entry that the node has applied.
  std::uint64_t saved_bytes_;     // The size of the latest snapshot.
  StateSaver saver_{host_};
  formats::AttachedFiles attached_;               // Held from a snapshot's last step until take_attachments().
  std::shared_ptr<node::AppliedState> position_;  // For UserTask::Apply. Null until this state has had such a task.
  Index task_end_{};                              // The last entry that such a task was given.
  StallWatch stalls_;
  const char* task_name_ = nullptr;  // Null unless a task is out.
  bool is_replying_ = false;         // The latest task is a UserTask::Reply.
  std::span<std::string> replies_;   // Of the commands that the node is about to apply.
  std::uint64_t digest_ = 0;
  std::optional<quorate::Error> save_failure_;  // Of the latest snapshot.
  std::uint64_t failed_saves_ = 0;
  std::optional<std::string> failure_;
  node::Node node_;
  StateLoader state_;
  Index applied_{};
  OpenCalls calls_{node_, [this] { return obstacle(); }};
  MonoTime next_expiry_{};
  bool is_removed_by_peer_ = false;
};

}  // namespace quorate::rsm
