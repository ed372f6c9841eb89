#pragma once

// MemberLoop is a member's event loop, from one start until it stops or restarts. It runs a host::Member whose
// application is the user's state machine and the calls to it. The main thread runs the user's code between two turns,
// and the Standby takes the turns that fall into a long call.

#include <atomic>
#include <exception>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "programs/rsm/machine/replicated_machine.hpp"
#include "programs/rsm/member/member_requests.hpp"
#include "programs/rsm/member/member_start.hpp"
#include "programs/rsm/member/standby.hpp"
#include "programs/rsm/member/status_board.hpp"
#include "replicated_log/host/member/member.hpp"
#include "replicated_log/host/posix/last_words.hpp"
#include "replicated_log/host/posix/socket_transport.hpp"
#include "replicated_log/host/posix/threaded_storage.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/net/poller.hpp"

namespace quorate::rsm {

// The state that a member's thread shares with the calling threads. It survives restarts.
struct Shared {
  explicit Shared(const Settings& settings) : calls(settings.queued_bytes_max), status(settings) {}

  CallQueue calls;
  net::Waker waker;  // Wakes the loop for new calls, saved records and a stop.
  std::atomic<bool> must_stop = false;
  std::atomic<bool> accepts_loss = false;
  StatusBoard status;
  mutable std::mutex mutex;                 // Guards the rest.
  std::optional<std::string> loss_refusal;  // Why accept_loss() is refused.
};

class MemberLoop final : private host::MemberApplication, private Immovable {
 public:
  // The references outlive the loop.
  MemberLoop(const Settings& settings, MachineHost& host, OpenedMember opened, Shared& shared);

  // Loads the member's own snapshot, while the Standby takes its turns. Returns whether there is a state now. If not,
  // run() returns the reason at once.
  bool load();
  // Returns when the member has to stop or restart. Every call that the node had taken has ended by then.
  Result<host::RestartReason> run();

 private:
  [[nodiscard]] bool is_over();
  void turn();
  bool turn_on_standby();
  void watch_stall();
  void run_work();
  void run_callbacks();
  void run_task(UserTask& task, MonoTime end);
  [[nodiscard]] host::Member::Wakeup wait();
  [[nodiscard]] Result<host::RestartReason> report_end() const;

  [[nodiscard]] bool has_work() const override { return must_turn_; }
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  void take_requests(MonoTime now) override;
  void on_output(const node::Output& output, MonoTime now) override { machine_.on_output(output, now); }
  bool apply(std::int64_t /*budget_ms*/) override { return false; }
  [[nodiscard]] bool wants_snapshot(MonoTime /*now*/) override { return requests_.wants_snapshot(); }
  void deliver(MonoTime until) override;
  void tick(MonoTime now) override;
  [[nodiscard]] bool has_failed() const override { return machine_.failure().has_value(); }
  void publish();
  void publish_refusal();

  const Settings& settings_;
  Shared& shared_;
  const bool has_files_;
  net::Poller poller_;
  host::Inbox inbox_;
  ReplicatedMachine machine_;
  node::Node& node_ = machine_.node();
  host::LastWords last_words_{node_.core()};
  host::ThreadedStorage storage_;
  host::SocketTransport transport_;
  host::Member member_;
  MemberRequests requests_{member_, storage_.snapshotter(), machine_};
  std::optional<raft::LogId> published_members_;
  std::vector<net::Ready> ready_;
  std::vector<host::Task> tasks_;
  std::uint64_t sampled_entries_ = 0;  // Applied entries that the write window has not been told of, and their time.
  std::int64_t sampled_us_ = 0;
  std::exception_ptr thrown_;  // What has ended the loop, such as a lack of memory.
  bool is_over_ = false;
  bool must_turn_ = false;  // The tasks have left work behind, so the next turn must not wait.
  bool was_slow_ = false;   // The standby has taken a turn during the present task.
  bool was_stuck_ = false;  // The log has reported the present task or load.
  bool was_removed_ = false;
  Standby standby_{[this] { return turn_on_standby(); }, shared_.waker};
};

}  // namespace quorate::rsm
