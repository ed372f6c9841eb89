#include "zookeeper/client/session_core.hpp"

#include <algorithm>

#include "zookeeper/client/answers.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::client {
namespace {

using Phase = ServerLink::Phase;

constexpr zk::Duration close_timeout{2000};
// While this many bytes are unsent, further requests stay queued, so that a failure reports them as not executed.
constexpr std::size_t unsent_bytes_max = 256U << 10;
constexpr std::size_t request_header_size = 8;

void complete(Request& request, const Answer& answer) {
  if (request.done && (!request.is_live || *request.is_live)) {
    request.done(answer);
  }
}

}  // namespace

SessionCore::SessionCore(const zk::Options& options, Prng prng, MonoTime now)
    : options_(options),
      operations_(options),
      prng_(prng),
      now_(now),
      link_(options, prng_),
      frames_(options.max_reply_bytes),
      breaker_(options.circuit_breaker),
      id_(options.session_id),
      password_(options.session_password),
      auth_bodies_(Operations::auth_bodies(options)),
      last_change_{.session_id = options.session_id, .session_timeout = options.session_timeout} {}

zk::Duration SessionCore::jitter(zk::Duration limit) {
  const std::int64_t most = std::max<std::int64_t>(limit.count(), 0);
  return zk::Duration(prng_.between(most / 2, most));
}

zk::Statistics SessionCore::statistics() const {
  zk::Statistics statistics = counters_;
  statistics.state = last_change_.state;
  statistics.circuit = breaker_.state();
  statistics.server = last_change_.server;
  for (const Endpoint& endpoint : link_.hosts().all()) {
    statistics.hosts.push_back(describe(endpoint));
  }
  statistics.last_zxid = raw(last_zxid_);
  statistics.pending_calls = calls_.waiting() + calls_.in_flight();
  statistics.watches = watches_.size() - (watches_.contains(config_watch_) ? 1 : 0);
  statistics.connect_attempts = link_.attempts();
  statistics.circuit_opens = breaker_.opens();
  statistics.circuit_probes = breaker_.probes();
  return statistics;
}

// Registrations.

void SessionCore::abandon() {
  // Repeat until nothing is left, because destroying a callback's captures may register further callbacks.
  for (bool found = true; found;) {
    const auto calls = std::exchange(calls_, {});
    const auto watches = std::exchange(watches_, {});
    const auto timers = std::exchange(timers_, {});
    const auto listeners = std::exchange(listeners_, {});
    found = calls.waiting() + calls.in_flight() + watches.size() > 0 || !listeners.empty() || !timers.empty() ||
            calls.has_unfinished(serial_);
  }
}

// Calls.

void SessionCore::admit(Request& request) {
  const auto refuse = [&request](zk::Code code, std::string_view why) {
    request.refuse(code, request.error(code, why).message);
  };
  if (ending_) {
    refuse(ending_->code, ending_->message);
  } else if (close_by_ != end_of_time) {
    refuse(zk::Code::closed, "the client was closed");
  } else if (request.is_internal) {
    return;
  } else if (request.body.size() + request_header_size > options_.max_request_bytes) {
    refuse(zk::Code::bad_arguments, "the request has " + std::to_string(request.body.size() + request_header_size) +
                                        " bytes, and the limit (max_request_bytes, jute.maxbuffer) is " +
                                        std::to_string(options_.max_request_bytes));
  } else if (request.session_id != 0 && request.session_id != id_) {
    refuse(zk::Code::session_expired, "the session that the call was meant for has expired");
  } else if (!breaker_.is_closed()) {
    ++counters_.calls_rejected;
    refuse(zk::Code::circuit_open, "not sent, because the last calls got no answer from any server");
  } else if (calls_.waiting() + calls_.in_flight() >= options_.max_pending_calls ||
             calls_.waiting_bytes() >= options_.max_pending_bytes) {
    ++counters_.calls_rejected;
    refuse(zk::Code::queue_full, "not sent, because too many calls are pending");
  }
}

void SessionCore::submit(Request&& request) {
  request.serial = next_serial();
  counters_.calls += request.is_internal ? 0 : 1;
  admit(request);
  if (request.extras && request.extras->refusal) {
    calls_.push_refused(std::move(request));
    return;
  }
  if (request.has_watch() || !request.is_internal) {
    // Removals go first, so that they neither undo this request's watch nor let it trigger a cancelled one.
    remove_abandoned_watches();
  }
  if (request.has_watch()) {
    watches_.add(request);
  }
  calls_.push(std::move(request));
}

void SessionCore::submit_internal(Request request, MonoTime deadline) {
  request.is_internal = true;
  request.deadline = deadline;
  submit(std::move(request));
}

void SessionCore::remove_abandoned_watches() {
  for (const std::string& path : watches_.take_abandoned()) {
    submit_internal({.opcode = wire::Opcode::remove_watches,
                     .body = wire::encode_watch(path, std::to_underlying(zk::WatchType::any))});
  }
}

bool SessionCore::can_send() const {
  return calls_.waiting() > 0 && is_serving() && !is_moving_ && calls_.in_flight() < options_.max_calls_in_flight &&
         link_.output().size() < unsent_bytes_max && link_.extensions() != ServerLink::Extensions::asked;
}

// Checks that the server supports the next, Quorate-only request. It would disconnect on an unknown opcode.
bool SessionCore::clear_extension() {
  if (link_.extensions() == ServerLink::Extensions::unknown) {
    link_.set_extensions(ServerLink::Extensions::asked);
    const auto done = [this](const Answer& answer) {
      if (answer.failure == nullptr) {
        link_.set_extensions(answers::extensions(answer));
      }
    };
    send_internal(
        {.opcode = wire::Opcode::get_children, .body = wire::encode_read(wire::extensions_path, false), .done = done});
    return false;
  }
  const bool can_go = calls_.next_waiting().adapt_to(link_.extensions() == ServerLink::Extensions::present);
  if (!can_go) {
    Request request = calls_.pop_waiting();
    fail(request, zk::Code::unimplemented, last_change_.server + " is not a Quorate server");
  }
  return can_go;
}

void SessionCore::send_waiting() {
  while (can_send()) {
    if (calls_.next_waiting().is_extension && !clear_extension()) {
      continue;
    }
    Request request = calls_.pop_waiting();
    std::vector<Request> follow_ups;
    if (request.has_watch()) {
      if (request.opcode == wire::Opcode::add_watch) {
        if (!watches_.contains(request.extras->watch)) {
          complete(request, Answer{.request = request});  // A cancelled watch would leak on the server.
          continue;
        }
        if (request.watch_argument() == std::to_underlying(zk::WatchMode::recursive)) {
          follow_ups = watches_.restore_child_watch(request.server_path(), last_zxid_);
        }
      }
      watches_.on_send(request);
    } else if (request.opcode == wire::Opcode::remove_watches && !request.is_internal) {
      watches_.on_send_removal(request.server_path(), zk::WatchType{request.watch_argument()});
    }
    calls_.send(std::move(request), link_.counts_from(now_), link_.send(now_));
    send_set_watches(std::move(follow_ups));
  }
}

// Sends the request immediately, ahead of all queued requests.
void SessionCore::send_internal(Request request) {
  request.is_internal = true;
  request.deadline = end_of_time;
  calls_.send(std::move(request), now_, link_.send(now_));
}

void SessionCore::send_set_watches(std::vector<Request> requests) {
  for (Request& request : requests) {
    request.done = [this](const Answer& answer) {
      if (answer.code != zk::Code::ok) {
        lose_connection("the server refused to set the watches again: " + std::string(zk::name_of(answer.code)));
      }
    };
    send_internal(std::move(request));
  }
}

void SessionCore::fail(Request& request, zk::Code code, std::string_view why) {
  zk::Error error = request.error(code, why);
  if (request.xid != 0 && request.is_write()) {
    error.outcome = zk::Outcome::unknown;
  }
  fail(request, error);
}

void SessionCore::fail(Request& request, const zk::Error& error) {
  if (request.has_watch()) {
    watches_.cancel(request.extras->watch);
  }
  complete(request, Answer{.request = request, .failure = &error});
}

void SessionCore::fail_overdue() {
  for (Request& request : calls_.take_refused()) {
    fail(request, *request.extras->refusal);
  }
  for (Request& request : calls_.take_overdue(now_)) {
    if (!request.is_internal) {
      ++counters_.deadlines_exceeded;
      breaker_.on_failure(now_);
    }
    std::string why = "timed out waiting for " + last_change_.server;
    if (!is_serving()) {
      why = "timed out without a connection" + (counters_.last_failure.empty() ? "" : ": " + counters_.last_failure);
    }
    fail(request, zk::Code::deadline_exceeded, why);
  }
}

void SessionCore::run_barriers() {
  while (!barriers_.empty() && !calls_.has_unfinished(barriers_.front().first)) {
    Task task = std::move(barriers_.front().second);
    barriers_.erase(barriers_.begin());
    task();
  }
}

// The driver's reports.

void SessionCore::advance(MonoTime now) {
  now_ = std::max(now_, now);
  timers_.run_due(now_, has_ended() || (is_serving() && breaker_.is_closed()));
}

void SessionCore::tick(MonoTime now) {
  advance(now);
  if (!ending_ && close_by_ != end_of_time && (now_ >= close_by_ || !is_serving())) {
    end(zk::State::closed, zk::Code::closed, "the client was closed");
  }
  if (const std::optional<std::string> reason = std::exchange(reconnect_reason_, std::nullopt);
      reason && is_serving()) {
    lose_connection(*reason);
  }
  if (const std::optional<std::string> reason = link_.tick(now_)) {
    lose_connection(*reason);
  }
  fail_overdue();
  move_if_due();
  probe_if_due();
  remove_abandoned_watches();
  send_waiting();
  run_barriers();
}

MonoTime SessionCore::next_wakeup() const {
  const bool is_closing = !ending_ && close_by_ != end_of_time;
  if (can_send() || reconnect_reason_ || watches_.has_abandoned() || (is_closing && !is_serving()) ||
      (is_moving_ && calls_.in_flight() == 0) || (!barriers_.empty() && !calls_.has_unfinished(barriers_[0].first))) {
    return now_;
  }
  MonoTime next = std::min({timers_.next(), calls_.next_wakeup(), link_.next_wakeup()});
  if (!ending_) {
    next = std::min({next, close_by_, move_at_, breaker_.next_probe()});
  }
  return std::max(next, now_);
}

void SessionCore::on_connected(ConnectionId connection, MonoTime now) {
  advance(now);
  if (!link_.is_current(connection) || link_.phase() != Phase::connecting) {
    return;
  }
  link_.enter(Phase::handshake, now_);
  frames_.restart();
  // A read-only server is accepted only after every server has been tried for a read-write session.
  wire::append_connect_frame(link_.send(now_),
                             {.last_zxid_seen = last_zxid_,
                              .timeout_ms = static_cast<std::int32_t>(options_.session_timeout.count()),
                              .session = SessionId{id_},
                              .password = password_,
                              .accepts_read_only = options_.allow_read_only && link_.has_tried_all()});
}

void SessionCore::on_bytes(ConnectionId connection, ByteView bytes, MonoTime now) {
  advance(now);
  if (!link_.is_current(connection) || link_.phase() == Phase::connecting) {
    return;
  }
  counters_.bytes_received += bytes.size();
  link_.heard(now_);
  while (link_.is_current(connection)) {
    const std::optional<FrameSplitter::Frame> frame = frames_.next(bytes);
    if (!frame) {
      break;
    }
    on_frame(*frame);
  }
}

void SessionCore::on_closed(ConnectionId connection, std::string_view reason, MonoTime now) {
  advance(now);
  if (link_.is_current(connection)) {
    constexpr const char* refusal = " during the handshake (it may have no leader, or refuse this client)";
    lose_connection(std::string(reason) + (link_.phase() == Phase::handshake ? refusal : ""), true);
  }
}

// Messages from the server.

void SessionCore::on_frame(const FrameSplitter::Frame& frame) {
  if (link_.phase() == Phase::handshake) {
    on_grant(frame.bytes);
    return;
  }
  const std::optional<wire::ServerMessage> message = wire::decode_server_message(frame.bytes);
  if (!message) {
    lose_connection("the server sent a reply that is shorter than its header");
  } else if (message->xid == wire::ServerMessage::xid_of_event) {
    on_event(message->body);
  } else if (zk::Code{message->error} == zk::Code::session_expired) {
    expire();
  } else if (message->xid == wire::ServerMessage::xid_of_ping) {
    link_.heard_ping();
  } else if (std::optional<Request> request = calls_.take_answered(message->xid, now_)) {
    on_reply(*request, *message, frame.length);
  } else {
    lose_connection("the server answered xid " + std::to_string(message->xid) + " out of turn");
  }
}

void SessionCore::on_grant(ByteView frame) {
  const std::optional<wire::SessionGrant> grant = wire::decode_session_grant(frame);
  if (!grant || (grant->is_refusal() && id_ == 0) || (!grant->is_refusal() && id_ != 0 && raw(grant->session) != id_)) {
    lose_connection("the answer to the handshake is not that of a ZooKeeper server");
    return;
  }
  if (grant->is_refusal()) {
    expire();
    return;
  }
  is_new_session_ = is_new_session_ || id_ == 0;
  counters_.sessions += id_ == 0 ? 1U : 0U;
  ++counters_.connections;
  id_ = raw(grant->session);
  password_ = grant->password;
  is_read_only_ = grant->is_read_only;
  link_.set_timeout(zk::Duration(grant->timeout_ms));
  link_.enter(Phase::authenticating, now_);
  for (const std::string& body : auth_bodies_) {
    send_internal({.opcode = wire::Opcode::auth, .body = body});
  }
  if (auth_bodies_.empty()) {
    begin_serving();
  }
}

void SessionCore::on_reply(Request& request, const wire::ServerMessage& reply, std::size_t frame_bytes) {
  Answer answer{.request = request, .code = zk::Code{reply.error}, .body = reply.body};
  if (!breaker_.is_closed()) {
    timers_.release_parked();
  }
  breaker_.on_reply();
  // Keep the old zxid until all watches are restored, because the remaining ones need it to get their missed events.
  if (request.opcode != wire::Opcode::set_watches && request.opcode != wire::Opcode::set_watches2 &&
      request.opcode != wire::Opcode::auth) {
    last_zxid_ = std::max(last_zxid_, reply.zxid);
  }
  if (frame_bytes > options_.max_reply_bytes) {
    fail(request, zk::Code::reply_too_large,
         "the reply has " + std::to_string(frame_bytes) + " bytes, and the limit (max_reply_bytes) is " +
             std::to_string(options_.max_reply_bytes));
    return;
  }
  const bool is_ok = answer.code == zk::Code::ok;
  if (request.has_watch()) {
    if (is_ok || (request.opcode == wire::Opcode::exists && answer.code == zk::Code::no_node)) {
      watches_.arm(request.extras->watch, !is_ok);
    } else {
      watches_.cancel(request.extras->watch, false);
    }
  } else if (request.opcode == wire::Opcode::remove_watches && !request.is_internal &&
             (is_ok || answer.code == zk::Code::no_watcher)) {
    if (watches_.remove(request.server_path(), zk::WatchType{request.watch_argument()})) {
      answer.code = zk::Code::ok;
    }
  } else if (request.opcode == wire::Opcode::auth && is_ok && !request.is_finished &&
             std::ranges::find(auth_bodies_, request.body) == auth_bodies_.end()) {
    auth_bodies_.push_back(request.body);
  }
  complete(request, answer);

  if (answer.code == zk::Code::auth_required || (answer.code == zk::Code::auth_failed && reply.xid < 0)) {
    end(zk::State::auth_failed, answer.code,
        describe(link_.hosts().current()) + (answer.code == zk::Code::auth_required
                                                 ? " requires authentication by a scheme that it enforces, usually SASL"
                                                 : " refused a credential or the read level"));
  } else if (answer.code == zk::Code::session_moved) {
    lose_connection("the session has moved to another connection");
  } else if (request.opcode == wire::Opcode::close_session) {
    end(zk::State::closed, zk::Code::closed, "the client was closed");
  } else if (link_.phase() == Phase::authenticating && calls_.in_flight() == 0) {
    begin_serving();
  }
}

void SessionCore::on_event(ByteView body) {
  const std::optional<wire::Notification> event = wire::decode_notification(body);
  if (!event) {
    lose_connection("the server sent a watch event that does not decode");
    return;
  }
  ++counters_.events;
  const zk::EventType type{event->type};
  if (type >= zk::EventType::created && type <= zk::EventType::children_changed) {
    watches_.fire(type, event->path);
  }
}

// The session's life cycle.

void SessionCore::begin_serving() {
  link_.enter(Phase::serving, now_);
  breaker_.on_reply();
  timers_.release_parked();
  if (is_read_only_ && link_.hosts().all().size() > 1) {
    move_at_ = after(now_, jitter(link_.timeout()));
  } else if (options_.rebalance_interval > zk::Duration::zero()) {
    move_at_ = after(now_, jitter(options_.rebalance_interval));
  }
  send_set_watches(watches_.restore(last_zxid_));
  read_config();
  last_change_.server = describe(link_.hosts().current());
  announce(is_read_only_ ? zk::State::read_only : zk::State::connected, "", std::exchange(is_new_session_, false));
  watches_.announce_resync();
}

void SessionCore::leave_server(std::string_view reason, bool by_driver) {
  counters_.last_failure = describe(link_.hosts().current()) + ": " + std::string(reason);
  link_.drop(now_, by_driver);
  watches_.on_disconnect();
  is_moving_ = false;
  move_at_ = end_of_time;
  if (std::exchange(is_read_only_, false)) {
    id_ = 0;
    password_.clear();
  }
}

void SessionCore::lose_connection(std::string_view reason, bool by_driver) {
  const bool was_serving = is_serving();
  leave_server(reason, by_driver);
  std::vector<Request> pending = calls_.take_all();
  if (!was_serving) {
    // Only credentials were sent on this connection. Unsent calls stay queued for the next attempt.
    for (Request& request : pending) {
      if (request.xid == 0) {
        calls_.push(std::move(request));
      }
    }
    return;
  }
  if (std::ranges::any_of(pending, [](const Request& request) { return !request.is_internal; })) {
    breaker_.on_failure(now_);
  }
  const std::string why = "the connection was lost: " + counters_.last_failure;
  if (close_by_ == end_of_time) {
    announce(zk::State::disconnected, counters_.last_failure);
  }
  for (Request& request : pending) {
    fail(request, zk::Code::connection_loss, why);
  }
}

void SessionCore::expire() {
  const std::string why = "the session has expired";
  if (!options_.renew_session || close_by_ != end_of_time) {
    end(close_by_ == end_of_time ? zk::State::expired : zk::State::closed, zk::Code::session_expired, why);
    return;
  }
  leave_server(why, false);
  std::vector<Request> pending = calls_.take_all();
  id_ = 0;
  last_zxid_ = Zxid{};  // The cluster's data may have been replaced, and a new session is never stale.
  password_.clear();
  announce(zk::State::expired, why);
  for (Request& request : pending) {
    fail(request, zk::Code::session_expired, why);
  }
  watches_.end_all(zk::EventType::session_expired, true);
}

void SessionCore::end(zk::State state, zk::Code code, const std::string& why) {
  if (ending_) {
    return;
  }
  ending_ = zk::Error{.code = code, .message = why};
  link_.stop();
  watches_.on_disconnect();
  timers_.release_parked();
  is_moving_ = false;
  std::vector<Request> pending = calls_.take_all();
  if (state == zk::State::expired) {
    id_ = 0;
  }
  announce(state, why);
  for (Request& request : pending) {
    fail(request, code, why);
  }
  watches_.end_all(state == zk::State::expired ? zk::EventType::session_expired : zk::EventType::removed, false);
}

void SessionCore::announce(zk::State state, std::string reason, bool is_new_session) {
  last_change_.state = state;
  last_change_.session_id = id_ != 0 ? id_ : last_change_.session_id;
  last_change_.is_new_session = is_new_session;
  last_change_.session_timeout = link_.timeout();
  last_change_.reason = std::move(reason);
  listeners_.notify(last_change_);
}

void SessionCore::request_rebalance() {
  if (is_serving() && close_by_ == end_of_time && !is_moving_) {
    is_moving_ = link_.hosts().choose_next(prng_);
  }
}

void SessionCore::request_close() {
  if (!ending_ && close_by_ == end_of_time) {
    submit_internal({.opcode = wire::Opcode::close_session});
    close_by_ = after(now_, close_timeout);
    is_moving_ = false;
    move_at_ = end_of_time;
  }
}

void SessionCore::move_if_due() {
  if (now_ >= move_at_ && is_serving()) {
    move_at_ = is_read_only_ ? end_of_time : after(now_, jitter(options_.rebalance_interval) + zk::Duration(1));
    is_moving_ = is_moving_ || is_read_only_;
    request_rebalance();
  }
  if (is_moving_ && calls_.in_flight() == 0) {
    link_.forget_failures();
    leave_server("the client is moving to another server", false);
    announce(zk::State::disconnected, counters_.last_failure);
  }
}

// The probe is a sync. A sync needs the leader, so it also detects a partitioned server (T-22).
void SessionCore::probe_if_due() {
  if (ending_ || !breaker_.begin_probe(now_)) {
    return;
  }
  Request probe = operations_.sync("/").request;
  probe.done = [this, started = now_](const Answer& answer) {
    if (answer.failure != nullptr) {
      breaker_.on_probe_failed(now_);
      if (link_.last_heard() < started) {
        request_reconnect("the server did not answer the circuit breaker's probe");
      }
    }
  };
  submit_internal(std::move(probe), after(now_, options_.circuit_breaker.probe_interval));
}

// Reads and watches /zookeeper/config to keep the server list current. A failed read is retried on the next connection.
void SessionCore::read_config() {
  if (!options_.follow_config || options_.tls.enabled || ending_ || watches_.contains(config_watch_)) {
    return;
  }
  Operation<zk::Data> read = Operations::get_config();
  config_watch_ = {.serial = next_serial()};
  read.request.watch(config_watch_, [this](const zk::Event&) { read_config(); });
  read.request.done = [this, decode = read.decode](const Answer& answer) {
    const zk::Result<zk::Data> config = decode(answer);
    if (config && !link_.hosts().follow(endpoints_of_config(config->bytes), prng_) && close_by_ == end_of_time) {
      is_moving_ = true;
    }
  };
  submit_internal(std::move(read.request));
}

}  // namespace quorate::client
