#pragma once

// ReplicatedMachine runs a user's StateMachine as an application of the replicated log. Its clock, threads and files
// are those of a MachineHost, so a member and the simulator run the same code. Only one thread may use it.

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "node/node.hpp"
#include "rsm/machine/call_queue.hpp"
#include "rsm/machine/open_calls.hpp"
#include "rsm/machine/state_saver.hpp"
#include "rsm/machine/stored_form.hpp"

namespace quorate::rsm {

class ReplicatedMachine final : private node::Application {
 public:
  // For the simulator: called after each entry. `command` and `reply` are null unless the user's machine has run.
  using Observer = std::function<void(Index index, const Command* command, const std::string* reply)>;

  // Takes the state out of `loaded`. `host` outlives this object.
  ReplicatedMachine(MachineHost& host, LoadedState& loaded, const node::NodeConfig& config, node::StoredLog stored,
                    Prng prng, Observer observer = nullptr);

  // Takes the queued calls that can proceed, and fails those that have timed out. Call this once per loop iteration,
  // before taking the node's output.
  void take_calls(CallQueue& waiting, MonoTime now);
  // These run the callbacks of the calls that have ended: all of them, or the next one.
  void deliver() {
    while (has_callbacks()) {
      deliver_one();
    }
  }
  void deliver_one() { calls_.deliver_one(*machine_); }
  [[nodiscard]] bool has_callbacks() const { return calls_.has_callbacks(); }

  [[nodiscard]] node::Node& node() { return node_; }
  [[nodiscard]] OpenCalls& calls() { return calls_; }
  [[nodiscard]] const OpenCalls& calls() const { return calls_; }
  [[nodiscard]] StateSaver& saver() { return saver_; }
  [[nodiscard]] const StateMachine& machine() const { return *machine_; }
  // Returns true if this member's log shows its removal, or if it has no leader and a peer has reported its removal.
  [[nodiscard]] bool is_removed() const;
  void note_removal_by_peer() { is_removed_by_peer_ = true; }
  // Returns true if snapshots would have attachments, but not all members are known to support them yet.
  [[nodiscard]] bool awaits_feature_level() const;
  [[nodiscard]] bool is_serving() const;
  // Returns true if this member has caught up, and is a voter with its current data directory.
  [[nodiscard]] bool is_voter() const;
  // Is set if the user's code has failed or the members' states differ. After that, nothing may be applied or read.
  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }

 private:
  bool execute(const node::Committed& committed) override;
  void apply_command(const node::Committed& committed);
  void request_members(const node::Committed& committed);
  void refuse_members(const node::Committed& committed);
  void follow_members();
  void notice_failure();
  [[nodiscard]] std::string obstacle() const;
  void on_tick(std::int64_t interval_us, bool is_ready_leader) override;
  [[nodiscard]] std::uint64_t digest() const override { return machine_->digest(); }
  [[nodiscard]] node::StateSize size() const override;
  [[nodiscard]] Settings settings() const override { return {.last_time = state_.time, .allows_reconfig = true}; }
  void complete_header(formats::SnapshotHeader& header) const override;
  [[nodiscard]] bool may_snapshot() const override { return !saver_.is_busy() && !awaits_feature_level(); }
  void begin_snapshot(formats::ItemWriter write) override;
  bool step_snapshot(std::size_t items) override;
  [[nodiscard]] bool is_snapshot_waiting() const override { return saver_.is_waiting(); }
  [[nodiscard]] formats::AttachedFiles take_attachments() override;
  void abandon_snapshot() override { saver_.abandon(); }
  [[nodiscard]] bool is_intact() const override { return !failure_; }
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override;
  void install(const formats::SnapshotHeader& header, node::DetachedState& state) override;

  MachineHost& host_;
  const bool is_memory_limited_;  // If set, the log is not allowed to grow as large as the state.
  LoadedState state_;
  StateSaver saver_{host_};
  formats::AttachedFiles attached_;  // Held from a snapshot's last step until take_attachments().
  StateMachine* machine_;            // Points into `state_`.
  Observer observer_;
  std::optional<std::string> failure_;
  mutable std::mutex refusal_mutex_;
  // Why the user's load() refused the leader's snapshot. A disk thread sets it.
  mutable std::optional<std::string> refusal_;
  node::Node node_;
  OpenCalls calls_{node_, [this] { return obstacle(); }};
  MonoTime next_expiry_{};
  MonoTime next_raise_{};
  bool is_removed_by_peer_ = false;
};

}  // namespace quorate::rsm
