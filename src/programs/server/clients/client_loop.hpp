#pragma once

// ClientLoop does the I/O for one replica::Front, the client protocol layer. It owns some clients' sockets, passes the
// Front's output to the replica's loop, and brings the answers back (design chapters 4 and 9). It runs on its own
// thread or, on a small machine, as part of the replica's loop.
//
// The replica queues refusals, replies and watch events here under the tree's write lock. The client loop takes them
// under the read lock, refusals first. So clients get them in the order in which they arose, and no read sees a change
// before its watch event.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "programs/server/clients/client_limits.hpp"
#include "programs/server/clients/client_port.hpp"
#include "programs/server/clients/sasl_verifier.hpp"
#include "programs/server/clients/tree_lock.hpp"
#include "programs/server/process/worker.hpp"
#include "support/net/poller.hpp"
#include "zookeeper/replica/front/front.hpp"

namespace quorate::server {

// State that the client loops and the replica's loop share without a lock.
struct LoopSignals {
  std::atomic<MonoTime> leader_contact{};  // See replica::Front::set_leader_contact().
  std::atomic<Term> led_term{};            // The replica's term while it knows a leader, and otherwise 0.
  std::atomic<bool> is_read_only{false};   // Front::is_read_only() of the client loop that ran last.
};

class ClientLoop {
 public:
  // Runs on the replica's loop. `has_room` is true if this loop has just drained a mailbox that was full.
  using ToReplica = std::function<void(replica::FrontOutput& output, bool has_room)>;
  struct Surroundings {
    tree::Tree& tree;
    TreeLock& lock;
    ClientLimits& limits;
    LoopSignals& signals;
    Inbox& replica_inbox;
    ToReplica to_replica;
    // If set, this loop has no thread of its own, and uses this poller for its sockets.
    net::Poller* replica_poller = nullptr;
    bool needs_leader = false;
    const DisconnectCause* disconnect_cause = nullptr;
    std::shared_ptr<const SaslConfig> sasl = nullptr;
  };

  ClientLoop(const replica::FrontConfig& config, const Surroundings& around);
  ~ClientLoop();  // Stops at once. For an orderly shutdown, call finish() first.
  ClientLoop(const ClientLoop&) = delete;
  ClientLoop& operator=(const ClientLoop&) = delete;

  // ---- The replica's loop calls these.
  [[nodiscard]] bool has_thread() const { return own_ != nullptr; }
  void start();
  void let_in(NewClient&& client);
  [[nodiscard]] std::size_t clients() const { return clients_ + arriving_; }
  // The refused requests and finished read barriers that wait for deliver().
  [[nodiscard]] replica::FrontNews& pending() { return pending_; }
  [[nodiscard]] bool has_pending() const { return !pending_.empty(); }
  // Passes pending() to this loop. Call it under the write lock and before applying entries, so that earlier refusals
  // precede those entries' replies. Returns false if the mailbox is full.
  [[nodiscard]] bool deliver();
  // Call these under the write lock.
  [[nodiscard]] bool has_news() const { return !posted_.empty() || !mail_.empty(); }
  [[nodiscard]] replica::Mailbox& mail() { return mail_; }
  [[nodiscard]] replica::Front& front() { return front_; }
  // Runs `task` on this loop under the read lock, at the start of its next iteration. Without a thread, it runs at
  // once.
  void post(Task task);
  void wake();
  // Sends the replies that are due, as far as the sockets take them, and ends the thread. Without a thread it may be
  // called again.
  void finish();
  void stop();  // Ends the thread without sending the remaining replies.
  // While the lock that pause() returns is held, the loop waits between two iterations, and front() and port() may be
  // used. To pause several loops, first call ask_to_pause() on all of them.
  void ask_to_pause() { is_to_pause_ = true; }
  [[nodiscard]] std::unique_lock<std::mutex> pause();
  [[nodiscard]] const ClientPort& port() const { return port_; }

  // ---- The steps of an iteration, in order. The replica's loop calls them if this loop has no thread.
  [[nodiscard]] bool has_work() const { return work_left_ || port_.has_input(); }
  // When the next iteration is due, or `latest` if that is earlier.
  [[nodiscard]] MonoTime deadline(MonoTime now, MonoTime latest) const;
  void on_ready(const net::Ready& ready, MonoTime now) { port_.on_ready(ready, now); }
  void read(MonoTime now);
  // Delivers the replies and events that the replica has queued, and serves requests.
  void serve();
  // Passes the Front's output to the replica's loop, and returns false if there was none. It may follow each serve().
  bool hand_over() { return take_output(false); }
  // Like hand_over(), but also sends the replies and enforces deadlines.
  void end_turn();

 private:
  // State that exists only if the loop has its own thread.
  struct Own {
    net::Poller poller;
    Inbox inbox;
    std::vector<net::Ready> ready;
    std::vector<Task> tasks;
    std::thread thread;
  };
  enum class Life : std::uint8_t { serving, finishing, over };

  void run();
  void turn();
  bool take_output(bool with_socket_work);
  void send_last_replies();

  Surroundings around_;
  std::unique_ptr<Own> own_;
  Inbox& inbox_;
  replica::Front front_;
  ClientPort port_;
  SaslVerifier sasl_;

  std::mutex turn_;
  // Needed because the mutex is not fair, so a busy loop would take it again at once.
  std::atomic<bool> is_to_pause_{false};
  std::atomic<std::size_t> clients_{0};
  std::atomic<std::size_t> arriving_{0};  // Clients passed to let_in() that are still in the inbox.
  // A batch of session keep-alives is on its way to the replica. The next batch waits for it, so that they do not pile
  // up.
  std::atomic<bool> has_told_touches_{false};
  std::atomic<Life> life_{Life::serving};

  replica::FrontNews pending_;  // Used only by the replica's loop.
  replica::FrontNews posted_;   // This and `mail_` are guarded by the tree's lock.
  replica::Mailbox mail_;

  MonoTime now_{};
  MonoTime next_second_{};
  bool work_left_ = false;
  bool owes_touches_ = false;  // The last output held back the session keep-alives.
  bool has_mail_ = false;      // The mailbox was not empty after the last serve().
  // The earliest time for the next read barrier. A refused barrier means that there is no leader, so an immediate retry
  // is pointless. A new leader ends the wait early.
  MonoTime next_barrier_{};
  Term barrier_term_{};      // LoopSignals::led_term when the last barrier was taken.
  bool is_awaited_ = false;  // The mailbox was full, so the replica waits for it to be drained before it applies more.
  replica::FrontOutput output_;
};

}  // namespace quorate::server
