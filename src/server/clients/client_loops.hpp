#pragma once

// The further client loops of a server, as its main loop sees them; none on small machines. It owns no client then, and
// shares the new ones out among them.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "server/clients/client_loop.hpp"
#include "server/config/config.hpp"
#include "server/process/disconnect_cause.hpp"

namespace quorate::server {

class ClientLoops {
 public:
  // `count` loops with a front each, 1 and so on: 0 is the main loop's own. `to_replica` is called on their threads.
  ClientLoops(const Config& config, std::size_t count, tree::Tree& tree, ClientLimits& limits,
              const std::function<void(std::uint32_t front, std::unique_ptr<Handover>)>& to_replica);

  [[nodiscard]] bool empty() const { return loops_.empty(); }
  [[nodiscard]] TreeLock& lock() { return lock_; }
  [[nodiscard]] ClientLoop& at(std::uint32_t front) { return *loops_[front - 1]; }
  [[nodiscard]] const std::vector<std::unique_ptr<ClientLoop>>& all() const { return loops_; }

  void start();
  // To the loop with the fewest clients.
  void let_in(NewClient&& client);
  // See replica::Front::set_leader_contact().
  void set_leader_contact(MonoTime at, MonoTime while_flushing) {
    flushing_contact_ = while_flushing;
    leader_contact_ = at;
  }
  [[nodiscard]] DisconnectCause& disconnect_cause() { return disconnect_cause_; }

  [[nodiscard]] bool has_pending() const;
  // Under the writer lock, before entries are applied. False: a loop has so much mail that nothing may be added; it
  // says a word to the replica's loop when it has taken that.
  [[nodiscard]] bool deliver();
  // Under the writer lock, afterwards: whom to wake when it is given back.
  void note_news();
  void wake();
  // Nothing can be applied before a loop has taken its mail.
  [[nodiscard]] bool is_full() const { return is_full_; }
  void has_room() { is_full_ = false; }

  void finish();
  void stop();  // At once.

  // They stand still meanwhile, between two turns each, so that their fronts and ports may be looked at.
  [[nodiscard]] std::vector<std::unique_lock<std::mutex>> pause();

 private:
  TreeLock lock_;
  std::atomic<MonoTime> leader_contact_{};
  std::atomic<MonoTime> flushing_contact_{};
  DisconnectCause disconnect_cause_;
  std::vector<std::unique_ptr<ClientLoop>> loops_;
  std::vector<ClientLoop*> to_wake_;
  bool is_full_ = false;
};

// How many there are to be: as configured, or one for each processor beyond the second that this process may use.
[[nodiscard]] std::size_t client_loops(const Config& config);

}  // namespace quorate::server
