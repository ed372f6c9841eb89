#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "zookeeper/replica/common/mailbox.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/replica/front/auth/identity.hpp"
#include "zookeeper/replica/front/common/degradation.hpp"
#include "zookeeper/replica/front/common/front_clock.hpp"
#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/common/front_output.hpp"
#include "zookeeper/replica/front/common/front_stats.hpp"
#include "zookeeper/replica/front/common/history_request.hpp"
#include "zookeeper/replica/front/front_exchange.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

class Authenticator;
class CapBudgets;
class CapEnforcer;
struct Connection;
class ConnectionCloser;
class ConnectionTable;
class FlowControl;
class HistoryReads;
class LoopShares;
class ReadBarriers;
class ReadExecutor;
class ReplyDelivery;
class ReplyWriter;
class RequestDecoder;
class RequestDispatcher;
class RequestReader;
struct SessionClient;
class SessionHandshake;
class TrafficSample;
class WriteSubmitter;
class WriteWindow;

// Front implements ZooKeeper's client protocol for one event loop, without I/O. The code that drives it (the server or
// the simulator) is called the shell. The shell passes in bytes and the time, and takes out bytes to send and writes to
// submit. Front decides when each request runs, and leaves the execution to helper classes.
//
// A session's requests take effect in arrival order, so a session reads its own writes. Several writes, and the
// reads between them, can be in flight at once. Any other request waits until the earlier writes are answered, and
// blocks all later requests meanwhile.
class Front {
 public:
  using Action = ConnectionAction;

  // `tree` must keep its address, and is accessed only during serve(). Unless the configuration has a password secret,
  // session passwords are derived from `prng`, so seed it from the operating system.
  Front(FrontConfig config, tree::Tree& tree, Prng prng);
  ~Front();
  Front(Front&&) noexcept;
  Front& operator=(Front&&) noexcept;

  // The following functions report socket events. Events for a connection that no longer exists are ignored.
  ConnectionRef open(std::string_view peer_ip, std::uint16_t peer_port, MonoTime now);
  // Appends `bytes` to the connection's input buffer, which may move the buffer. Pending writes point into that buffer,
  // so collect them with take_output() first.
  void receive(ConnectionRef connection, ByteView bytes, MonoTime now);
  // Keeps the session alive. Call it when bytes, perhaps a ping, arrive on a socket that is not being read because
  // wants_input() is false.
  void heard(ConnectionRef connection, MonoTime now);
  // The client has half-closed the connection. The shell calls closed() once is_through() is true, or when the client
  // stops reading. Requests that have not begun by then are dropped, because they could undo the work of the client's
  // next session.
  void finished(ConnectionRef connection);
  // The client has just read some of its pending output.
  void listens(ConnectionRef connection, MonoTime now);
  // Whether nothing is left to execute or to send.
  [[nodiscard]] bool is_through(ConnectionRef connection) const;
  void closed(ConnectionRef connection);                   // The socket is gone.
  void sent(ConnectionRef connection, std::size_t bytes);  // That much of outgoing() has been sent.

  // Drains and clears the mailbox, then serves a limited number of requests from each ready connection. Returns true if
  // work is left, in which case call it again after the loop's other work. Any call may produce writes, even without
  // new input, because a write may have waited for a reply.
  bool serve(Mailbox& mail, MonoTime now);
  // Enforces deadlines. Call it at least once a second.
  void tick(MonoTime now);

  // Replaces `into` with the output since the last call. Call it after serve(), and at least every touch_report_ms. The
  // writes point into the front's buffers, and are valid until the next call of a non-const function.
  void take_output(FrontOutput& into, FrontOutput::Wanted wanted = {});
  // Session activity is reported at most this often, so that a busy connection does not cause a report in every loop
  // iteration.
  static constexpr std::int64_t touch_report_ms = 50;
  // Processes the refused writes and finished read barriers in `news`, and clears `news`. Call this before serve()
  // drains any mailbox item that was posted after these results. The next serve() answers the requests whose barrier
  // has passed. Requests whose barrier was refused wait for the next barrier.
  void take_news(FrontNews& news);

  // Sets when this server was last in contact with a leader. If this is never called, clients wait for a leader
  // indefinitely.
  void set_leader_contact(MonoTime at);
  // Whether there has been no leader for so long that clients can get read-only sessions (serves_read_only).
  [[nodiscard]] bool is_read_only() const;
  // Restricts service from now on. Writes that are in flight are not affected.
  void set_degradation(Degradation level);
  // Calls `is_chosen` once for each client that could resume its session elsewhere, and closes the connection if it
  // returns true (S-251).
  void shed(const std::function<bool()>& is_chosen);
  // Closes the connection of a session for a test. Returns false if this front has none.
  bool drop(SessionId session);

  // The next bytes to send. After sent() there may be more.
  [[nodiscard]] std::string_view outgoing(ConnectionRef connection) const;
  // The highest total of buffered input and output since the last call, in bytes.
  [[nodiscard]] std::size_t take_most_waiting();
  // The bytes of idle connections' buffers that were freed since the last call.
  [[nodiscard]] std::size_t take_given_up();
  // Whether serve() has requests to look at, for example because sending has made room for their replies.
  [[nodiscard]] bool has_ready() const;
  // Whether take_output() has held back connections with watch events. If so, call take_output() again in the next loop
  // iteration.
  [[nodiscard]] bool has_waiting_events() const;
  // Returns false while the socket must not be read. Each change is announced by a ConnectionAction.
  [[nodiscard]] bool wants_input(ConnectionRef connection) const;

  // Adds an identity that the caller has verified, before or after the handshake. Pending writes must have been taken
  // with take_output(). After the handshake, the caller must hold the tree's lock, as for serve(). Returns false if the
  // connection is gone, or is being closed because it has too many credentials.
  bool add_identity(ConnectionRef connection, const VerifiedIdentity& identity);
  // Answers a SASL token from the output. Call it once per token, at any later time. An exchange that lasts longer than
  // handshake_timeout_ms closes its connection.
  void answer_sasl(ConnectionRef connection, const SaslAnswer& answer);
  // Sets the rate limit for digest logins, which by default take effect at once. While a login is delayed, its session
  // stays alive and only pings are answered.
  void limit_digest_logins(DigestLimit limit);
  // Replaces the comparison with FrontConfig::super_digest, so that the password can change while the server runs.
  void recognize_super_digests(std::function<bool(std::string_view id)> is_super);
  // Returns the next time at which a timer requires a call of serve(), or `latest` if that is earlier.
  [[nodiscard]] MonoTime next_turn(MonoTime latest) const;
  // Makes the operator's rate limits (caps) use the token buckets in `budgets`, which all fronts of a server share
  // (S-216). By default a front has its own buckets.
  void share_cap_budgets(CapBudgets& budgets);

  // Answers a getChanges request from the output. Call it once per request. The next serve() sends the reply.
  void answer_history(ConnectionRef connection, HistoryAnswer answer);

  // Returns all recognized four-letter words (operations 2.2). The caller checks them against the whitelist.
  [[nodiscard]] static std::span<const std::string_view> admin_words();
  // Whether the connection waits for the answer to a four-letter word. answer_admin() sends it and closes the
  // connection.
  [[nodiscard]] bool awaits_word(ConnectionRef ref) const;
  void answer_admin(ConnectionRef connection, std::string_view text);

  [[nodiscard]] tree::WatchTable& watches();
  [[nodiscard]] const FrontStats& stats() const { return *stats_; }
  // The probability that the connection throttle drops a handshake now (protocol 14.5).
  [[nodiscard]] double connection_drop_probability() const;
  [[nodiscard]] const FrontConfig& config() const { return *config_; }
  void reset_stats() { stats_->since_reset = {}; }  // srst
  void reset_connection_stats();                    // crst
  void for_each_connection(const std::function<void(const ConnectionInfo&)>& visit) const;
  // Returns the open connections of `sessions`, followed by their recently closed ones. `sessions` must be sorted.
  [[nodiscard]] std::vector<SessionClient> clients_of(std::span<const SessionId> sessions) const;
  [[nodiscard]] const TrafficSample& traffic_sample() const;

 private:
  void free_taken_writes();
  void refused(const Submission& submission, Refusal refusal);
  void answer_pings(Zxid undelivered);
  void serve_ready();
  [[nodiscard]] std::size_t prefetch_ready() const;
  std::size_t serve_turn(Connection& connection);
  std::size_t serve_slice(Connection& connection);

  // These objects hold references to each other, so they are on the heap, where they keep their addresses when the
  // Front is moved. Each uses only the objects declared above it.
  const tree::Tree* tree_;
  std::unique_ptr<const FrontConfig> config_;
  std::unique_ptr<FrontStats> stats_;
  std::unique_ptr<FrontClock> clock_;
  std::unique_ptr<std::vector<Submission>> submissions_;
  std::unique_ptr<ConnectionTable> table_;
  std::unique_ptr<FlowControl> flow_;
  std::unique_ptr<WriteWindow> window_;
  std::unique_ptr<LoopShares> shares_;
  std::unique_ptr<ConnectionCloser> closer_;
  std::unique_ptr<ReplyWriter> replies_;
  std::unique_ptr<RequestReader> reader_;
  std::unique_ptr<RequestDecoder> decoder_;
  std::unique_ptr<ReadExecutor> reads_;
  std::unique_ptr<WriteSubmitter> writes_;
  std::unique_ptr<ReadBarriers> barriers_;
  std::unique_ptr<Authenticator> authenticator_;
  std::unique_ptr<SessionHandshake> handshake_;
  std::unique_ptr<ReplyDelivery> delivery_;
  std::unique_ptr<HistoryReads> history_;
  std::unique_ptr<CapEnforcer> caps_;
  std::unique_ptr<RequestDispatcher> dispatcher_;
  std::size_t freed_bytes_ = 0;
};

}  // namespace quorate::replica
