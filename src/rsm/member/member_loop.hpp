#pragma once

// MemberLoop is a member's event loop, from one start until it stops or restarts. It runs a host::Member whose
// application is the user's state machine and the calls to it.

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "host/member/member.hpp"
#include "host/posix/last_words.hpp"
#include "host/posix/socket_transport.hpp"
#include "host/posix/threaded_storage.hpp"
#include "net/poller.hpp"
#include "rsm/machine/replicated_machine.hpp"
#include "rsm/member/member_requests.hpp"
#include "rsm/member/member_start.hpp"
#include "rsm/member/status_board.hpp"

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

class MemberLoop final : private host::MemberApplication {
 public:
  // The references outlive the loop.
  MemberLoop(const Settings& settings, MachineHost& host, OpenedMember opened, Shared& shared);
  MemberLoop(const MemberLoop&) = delete;
  MemberLoop& operator=(const MemberLoop&) = delete;

  // Returns when the member has to stop or restart. Every call that the node had taken has ended by then.
  Result<host::Sequel> run();

 private:
  [[nodiscard]] bool is_over();
  [[nodiscard]] host::Member::Wakeup wait();
  [[nodiscard]] Result<host::Sequel> report_end() const;

  [[nodiscard]] bool has_work() const override {
    return has_entries_left_ || has_new_room_ || machine_.has_callbacks();
  }
  [[nodiscard]] MonoTime deadline(MonoTime now) const override;
  void take_requests(MonoTime now) override;
  void on_output(const node::Output& output, MonoTime now) override { machine_.calls().on_output(output, now); }
  bool apply(std::int64_t budget_ms) override;
  [[nodiscard]] bool wants_snapshot(MonoTime /*now*/) override { return requests_.wants_snapshot(); }
  void after_snapshot_step(std::int64_t took_us) override;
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
  bool has_entries_left_ = false;  // The last iteration ran out of time before applying all entries.
  bool has_new_room_ = false;      // Applying may have made room in the write window for queued writes.
  bool was_removed_ = false;
  std::uint64_t ticks_without_level_ = 0;
};

}  // namespace quorate::rsm
