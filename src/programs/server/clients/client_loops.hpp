#pragma once

// The client loops of a server, as its main loop sees them: several with a thread each, or one without on a small
// machine. New clients are shared out among them.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "programs/server/clients/client_loop.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/process/disconnect_cause.hpp"

namespace quorate::server {

class ClientLoops {
 public:
  using ToReplica = std::function<void(std::uint32_t front, replica::FrontOutput& output)>;
  // With 0 `threads` there is one loop, which uses the main loop's `poller`. The loops are numbered from 0.
  // `to_replica` runs on the main loop, whose inbox is `inbox`.
  ClientLoops(const Config& config, std::size_t threads, tree::Tree& tree, ClientLimits& limits, net::Poller& poller,
              Inbox& inbox, const ToReplica& to_replica);

  // The loop that runs as part of the main loop, or null if the loops have their own threads.
  [[nodiscard]] ClientLoop* local() const { return loops_.front()->has_thread() ? nullptr : loops_.front().get(); }
  [[nodiscard]] TreeLock& lock() { return lock_; }
  [[nodiscard]] ClientLoop& at(std::uint32_t front) { return *loops_[front]; }
  [[nodiscard]] const std::vector<std::unique_ptr<ClientLoop>>& all() const { return loops_; }

  void start();
  // Assigns the client to the loop with the fewest clients.
  void let_in(NewClient&& client);
  // See replica::Front::set_leader_contact().
  void set_leader_contact(MonoTime at) { signals_.leader_contact = at; }
  // Sets LoopSignals::led_term. If it has changed, this wakes the loops to retry refused read barriers, and returns
  // true.
  bool set_led_term(Term term);
  // See replica::Front::is_read_only().
  [[nodiscard]] bool is_read_only() const { return signals_.is_read_only; }
  [[nodiscard]] DisconnectCause& disconnect_cause() { return disconnect_cause_; }

  [[nodiscard]] bool has_pending() const;
  // Call it under the write lock, before applying entries. Returns false if a loop's mailbox is full. That loop
  // notifies the replica's loop once it has drained the mailbox.
  [[nodiscard]] bool deliver();
  // Call it under the write lock, after applying entries. It records which loops wake() must wake after the unlock.
  void note_news();
  void wake();
  // Whether applying must wait for a loop to drain its mailbox.
  [[nodiscard]] bool is_full() const { return is_full_; }
  void has_room() { is_full_ = false; }

  void finish();
  void stop();  // Ends the threads without sending the remaining replies.

  // Pauses every loop between two iterations. While the returned locks are held, their front() and port() may be used.
  [[nodiscard]] std::vector<std::unique_lock<std::mutex>> pause();

 private:
  TreeLock lock_;
  LoopSignals signals_;
  DisconnectCause disconnect_cause_;
  std::vector<std::unique_ptr<ClientLoop>> loops_;
  std::vector<ClientLoop*> to_wake_;
  bool is_full_ = false;
};

// Returns the number of client loop threads. Unless it is configured, there is one for each usable processor beyond the
// second, up to a limit.
[[nodiscard]] std::size_t client_loops(const Config& config);

}  // namespace quorate::server
