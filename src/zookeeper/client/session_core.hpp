#pragma once

// The implementation of Session. It keeps a session alive across connections and enforces the rules for its calls. It
// coordinates a ServerLink, a CallQueue, a WatchSet, a TimerQueue and a CircuitBreaker. Only Session, Scope and
// zk::Client use it.
//
// Callbacks may call back into it. Their requests are only queued, and tick() carries them out.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/client/call_queue.hpp"
#include "zookeeper/client/circuit_breaker.hpp"
#include "zookeeper/client/frame_splitter.hpp"
#include "zookeeper/client/operations.hpp"
#include "zookeeper/client/server_link.hpp"
#include "zookeeper/client/state_listeners.hpp"
#include "zookeeper/client/timer_queue.hpp"
#include "zookeeper/client/watch_set.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"

namespace quorate::client {

class SessionCore : public std::enable_shared_from_this<SessionCore> {
 public:
  SessionCore(const zk::Options& options, Prng prng, MonoTime now);

  // Queues a request, whose deadline must be set. Its callback runs later, exactly once.
  void submit(Request&& request);
  // Runs `task` when all calls submitted so far have completed.
  void after_pending_calls(Task task) { barriers_.emplace_back(serial_, std::move(task)); }
  [[nodiscard]] std::uint64_t next_serial() { return ++serial_; }
  void add_timer(Registration key, MonoTime when, bool needs_connection, Task task) {
    timers_.add(key, when, needs_connection, std::move(task));
  }
  void add_listener(Registration key, StateHandler on_change) { listeners_.add(key, std::move(on_change)); }
  void cancel(Registration key) {
    watches_.cancel(key);
    timers_.cancel(key);
    listeners_.cancel(key);
  }
  void cancel_owner(std::uint64_t owner) {
    watches_.cancel_owner(owner);
    timers_.cancel_owner(owner);
    listeners_.cancel_owner(owner);
  }
  // Destroys every callback without running it.
  void abandon();

  void request_reconnect(std::string_view reason) {
    if (is_serving()) {
      reconnect_reason_ = reason;
    }
  }
  void request_next_server() { is_moving_ = is_serving() && close_by_ == end_of_time; }
  void request_rebalance();
  void request_close();

  void tick(MonoTime now);
  void on_connected(ConnectionId connection, MonoTime now);
  void on_bytes(ConnectionId connection, ByteView bytes, MonoTime now);
  void on_closed(ConnectionId connection, std::string_view reason, MonoTime now);
  void on_login_refused(const std::string& reason) { end(zk::State::auth_failed, zk::Code::auth_failed, reason); }
  // Called when the server has probably queued the SASL login. An existing session keeps its place in that queue across
  // reconnects. A client without a session would start at the back each time, so its attempt is extended.
  void on_login_delayed(ConnectionId connection, MonoTime now) {
    if (id_ == 0 && link_.is_current(connection)) {
      link_.await_login(now);
    }
  }
  [[nodiscard]] MonoTime next_wakeup() const;

  [[nodiscard]] const zk::StateChange& last_change() const { return last_change_; }
  [[nodiscard]] bool has_ended() const { return ending_.has_value(); }
  // The error that all calls get once the session has ended permanently. Empty until then.
  [[nodiscard]] const std::optional<zk::Error>& ending() const { return ending_; }
  [[nodiscard]] std::int64_t id() const { return id_; }
  [[nodiscard]] const std::string& password() const { return password_; }
  [[nodiscard]] Zxid last_zxid() const { return last_zxid_; }
  [[nodiscard]] MonoTime now() const { return now_; }
  [[nodiscard]] Prng& prng() { return prng_; }
  [[nodiscard]] zk::Duration jitter(zk::Duration limit);
  [[nodiscard]] const zk::Options& options() const { return options_; }
  [[nodiscard]] const Operations& operations() const { return operations_; }
  [[nodiscard]] ServerLink& link() { return link_; }
  [[nodiscard]] zk::Statistics& counters() { return counters_; }
  [[nodiscard]] zk::Statistics statistics() const;

 private:
  void advance(MonoTime now);
  [[nodiscard]] bool is_serving() const { return link_.phase() == ServerLink::Phase::serving; }

  // Calls.
  void admit(Request& request);
  void submit_internal(Request request, MonoTime deadline = end_of_time);
  [[nodiscard]] bool can_send() const;
  void send_waiting();
  bool clear_extension();
  void send_internal(Request request);
  void send_set_watches(std::vector<Request> requests);
  void remove_abandoned_watches();
  void fail(Request& request, zk::Code code, std::string_view why);
  void fail(Request& request, const zk::Error& error);
  void fail_overdue();
  void run_barriers();

  // Messages from the server.
  void on_frame(const FrameSplitter::Frame& frame);
  void on_grant(ByteView frame);
  void on_reply(Request& request, const wire::ServerMessage& reply, std::size_t frame_bytes);
  void on_event(ByteView body);

  // The session's life cycle.
  void begin_serving();
  void lose_connection(std::string_view reason, bool by_driver = false);
  void leave_server(std::string_view reason, bool by_driver);
  void expire();
  void end(zk::State state, zk::Code code, const std::string& why);
  void announce(zk::State state, std::string reason, bool is_new_session = false);
  void move_if_due();
  void probe_if_due();
  void read_config();

  zk::Options options_;
  Operations operations_;
  Prng prng_;
  MonoTime now_;
  std::uint64_t serial_ = 0;

  ServerLink link_;
  FrameSplitter frames_;
  CallQueue calls_;
  WatchSet watches_;
  TimerQueue timers_;
  CircuitBreaker breaker_;
  StateListeners listeners_;
  std::vector<std::pair<std::uint64_t, Task>> barriers_;

  std::int64_t id_;
  std::string password_;
  Zxid last_zxid_{};
  bool is_new_session_ = false;           // A new session was opened, and listeners have not been told yet.
  bool is_read_only_ = false;             // The session belongs to one server without a leader, and cannot move.
  std::vector<std::string> auth_bodies_;  // Sent on every connection.
  Registration config_watch_{};

  std::optional<std::string> reconnect_reason_;
  // The client is switching servers. It sends no more calls, and disconnects once all are answered.
  bool is_moving_ = false;
  MonoTime move_at_ = end_of_time;
  MonoTime close_by_ = end_of_time;  // Set by request_close().
  std::optional<zk::Error> ending_;
  zk::StateChange last_change_;
  zk::Statistics counters_;
};

}  // namespace quorate::client
