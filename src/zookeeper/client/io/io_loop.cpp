#include "zookeeper/client/io/io_loop.hpp"

#include <random>
#include <sys/timerfd.h>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/client/session_core.hpp"

namespace quorate::client {
namespace {

constexpr net::Tag waker_tag{0};
constexpr net::Tag alarm_tag{1};
constexpr net::Tag transport_tag{2};
constexpr std::size_t read_buffer_bytes = 128U << 10;

// Recipes use this generator for the unique parts of znode names, so its seed must differ between processes and
// machines.
Prng unpredictable_prng() {
  std::random_device device;
  const std::uint64_t high = device();
  return Prng((high << 32U) | device());
}

}  // namespace

IoLoop::IoLoop(const zk::Options& options, std::shared_ptr<CallbackQueue> callbacks, std::shared_ptr<TlsConnector> tls)
    : operations_(options),
      callbacks_(std::move(callbacks)),
      session_(std::make_unique<Session>(options, unpredictable_prng(), net::monotonic_now())),
      // Unlike the timeout of epoll, CLOCK_BOOTTIME keeps running while the machine is suspended (T-13).
      alarm_(::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK)),
      resolver_(waker_),
      buffer_(read_buffer_bytes),
      tls_(std::move(tls)) {
  ensure(poller_.add(waker_->number(), net::Interest::input_level, waker_tag) &&
             poller_.add(alarm_.number(), net::Interest::input_edge, alarm_tag),
         "the client's waker and timer can be added to the poller");
}

void IoLoop::enqueue(Job&& job) {
  std::unique_lock lock(mutex_);
  inbox_.push_back(std::move(job));
  if (std::exchange(is_sleeping_, false)) {
    lock.unlock();
    waker_->wake();
  }
}

void IoLoop::post(std::move_only_function<void(Session&)> task) {
  enqueue(Job(std::in_place_index<1>, std::move(task)));
}

void IoLoop::submit(Request&& request) {
  enqueue(Job(std::in_place_index<0>, std::move(request)));
}

void IoLoop::stop() {
  const std::lock_guard lock(mutex_);
  is_stopping_ = true;
  waker_->wake();
}

void IoLoop::run() {
  thread_ = std::this_thread::get_id();
  for (bool goes_on = true; goes_on;) {
    wait();
    callbacks_->hold();
    receive();
    follow_login();
    session_->tick(net::monotonic_now());
    goes_on = take_jobs();
    session_->tick(net::monotonic_now());
    carry_out_actions();
    transmit();
    callbacks_->release();
  }
  close_transport();
  session_->core().abandon();  // Destroy the callbacks first, because their destructors may still call session().
  session_.reset();
}

void IoLoop::wait() {
  const MonoTime now = net::monotonic_now();
  const MonoTime wakeup = session_->next_wakeup();
  bool sleeps = wakeup > now && !(is_established_ && (is_readable_ || (is_writable_ && !output().empty())));
  if (sleeps) {
    const std::lock_guard lock(mutex_);
    sleeps = inbox_.empty() && !is_stopping_;
    is_sleeping_ = sleeps;
  }
  // The alarm is never moved to a later time. An early wakeup costs one loop iteration, which is cheaper than a system
  // call per request.
  if (sleeps && wakeup != end_of_time && (wakeup < alarm_at_ || alarm_at_ <= now)) {
    alarm_at_ = wakeup;
    const itimerspec when{.it_interval = {},
                          .it_value = {.tv_sec = raw(wakeup) / 1'000'000, .tv_nsec = raw(wakeup) % 1'000'000 * 1000}};
    (void)::timerfd_settime(alarm_.number(), TFD_TIMER_ABSTIME, &when, nullptr);
  }
  poller_.wait(now, sleeps ? std::nullopt : std::optional(now), ready_);
  if (sleeps) {
    const std::lock_guard lock(mutex_);
    is_sleeping_ = false;
  }
  for (const net::Ready& ready : ready_) {
    if (ready.tag == waker_tag) {
      waker_->drain();
    } else if (ready.tag == transport_tag) {
      is_readable_ = is_readable_ || ready.input;
      is_writable_ = is_writable_ || ready.output;
      has_hung_up_ = has_hung_up_ || ready.hangup;
    }
  }
}

// Runs the posted tasks and submits the requests. Returns false if the loop must stop.
bool IoLoop::take_jobs() {
  {
    const std::lock_guard lock(mutex_);
    if (inbox_.empty()) {
      return !is_stopping_;
    }
    jobs_.swap(inbox_);
  }
  for (Job& job : jobs_) {
    if (Request* request = std::get_if<Request>(&job)) {
      session_->core().submit(std::move(*request));
    } else {
      std::exchange(std::get<1>(job), nullptr)(*session_);
    }
  }
  jobs_.clear();
  return true;
}

void IoLoop::carry_out_actions() {
  while (const std::optional<SessionAction> action = session_->take_action()) {
    close_transport();
    unresolved_.reset();
    if (action->kind == SessionAction::Kind::connect) {
      connection_ = action->connection;
      host_ = action->endpoint.host;
      if (tls_) {
        tls_->refresh();
      }
      unresolved_ = action->endpoint;
      use_addresses(resolver_.start(action->endpoint));
    }
  }
  if (unresolved_) {
    use_addresses(resolver_.poll(*unresolved_));
  } else if (transport_ && !is_established_ && (is_readable_ || is_writable_)) {
    establish();
  }
}

void IoLoop::use_addresses(std::optional<Resolver::Addresses> addresses) {
  if (!addresses) {
    return;
  }
  unresolved_.reset();
  untried_ = addresses->value_or(std::vector<net::Address>());
  try_next_address(addresses->has_value() ? "the name has no address" : addresses->error().message);
}

void IoLoop::try_next_address(std::string last_failure) {
  close_transport();
  while (!untried_.empty()) {
    Result<std::unique_ptr<Transport>> opened = connect_tcp(untried_.front(), tls_.get(), host_);
    untried_.erase(untried_.begin());
    const Result<void> polled =
        opened ? poller_.add((*opened)->stream().number(), net::Interest::input_or_output, transport_tag)
               : Result<void>(std::unexpected(opened.error()));
    if (polled) {
      transport_ = std::move(*opened);
      return;
    }
    last_failure = polled.error().message;
  }
  report_closed(last_failure);
}

void IoLoop::establish() {
  const Result<bool> outcome = establish_stream(transport_->stream());
  if (!outcome) {
    if (outcome.error().code == ErrorCode::unsupported) {
      // Skip the other addresses, or a "connection refused" from one of them would hide the TLS error.
      untried_.clear();
    }
    try_next_address(outcome.error().message);
  } else if (*outcome) {
    is_established_ = true;
    is_readable_ = is_readable_ || tls_ != nullptr;
    is_writable_ = true;
    if (const zk::SaslOptions& sasl = session_->options().sasl; sasl.mechanism != zk::SaslOptions::Mechanism::none) {
      login_.emplace(sasl, host_, waker_);
    }
    session_->on_connected(connection_, net::monotonic_now());
  } else {
    is_readable_ = false;
    is_writable_ = false;
  }
}

// Reads only once per loop iteration, so that a flood of replies delays neither pings nor new requests.
void IoLoop::receive() {
  if (!is_established_ || !is_readable_) {
    return;
  }
  const net::Transfer got = transport_->stream().read(buffer_);
  is_readable_ = !got.blocked || (has_hung_up_ && got.bytes > 0);
  if (login_) {
    login_->receive(ByteView(buffer_.data(), got.bytes));
    follow_login();  // The server closes the connection when it refuses a login, so report the refusal first.
  } else if (got.bytes > 0) {
    session_->on_bytes(connection_, ByteView(buffer_.data(), got.bytes), net::monotonic_now());
  }
  if (got.ended && transport_) {
    report_closed(describe_end(transport_->stream(), got));
  }
}

void IoLoop::follow_login() {
  if (!login_) {
    return;
  }
  login_->poll();
  if (const std::optional<Error> error = login_->failure(); error && error->code == ErrorCode::io) {
    report_closed(error->message);
  } else if (error) {
    close_transport();
    session_->core().on_login_refused(describe(session_->core().link().hosts().current()) + ": " + error->message);
  } else if (login_->is_done()) {
    const std::string held(login_->held());
    login_.reset();
    session_->on_bytes(connection_, held, net::monotonic_now());
  } else if (login_->awaits_verdict()) {
    // Extend the timeout only if an earlier connection also had to wait, so that one stalled server does not keep the
    // client from trying the next.
    if (const auto earlier = std::exchange(unanswered_login_, connection_); earlier && *earlier != connection_) {
      session_->core().on_login_delayed(connection_, net::monotonic_now());
    }
  }
}

// Returns the bytes to send next. The session's handshake goes before the login's tokens, and the session sends nothing
// more until the login is done.
ByteView IoLoop::output() {
  return login_ && session_->output().empty() ? ByteView(login_->output()) : session_->output();
}

void IoLoop::transmit() {
  if (!is_established_ || !is_writable_ || output().empty()) {
    return;
  }
  const net::Transfer put = transport_->stream().send(output());
  if (login_ && session_->output().empty()) {
    login_->output().erase(0, put.bytes);
  } else {
    session_->sent(put.bytes);
  }
  is_writable_ = !put.blocked && !put.ended;
  if (put.ended) {
    // Keep reading, to get the replies that arrived before the connection broke. The last read reports the failure.
    is_readable_ = true;
    has_hung_up_ = true;
  }
}

void IoLoop::close_transport() {
  if (transport_) {
    // Closing alone would not remove it from epoll while a child that is about to exec still holds the socket.
    poller_.remove(transport_->stream().number());
    transport_.reset();
  }
  login_.reset();
  is_established_ = false;
  is_readable_ = false;
  is_writable_ = false;
  has_hung_up_ = false;
}

void IoLoop::report_closed(std::string_view reason) {
  close_transport();
  session_->on_closed(connection_, reason, net::monotonic_now());
}

}  // namespace quorate::client
