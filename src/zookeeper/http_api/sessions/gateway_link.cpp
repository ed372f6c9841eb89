#include "zookeeper/http_api/sessions/gateway_link.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace quorate::http_api {

namespace {

constexpr zk::Duration shared_session_idle{15'000};

zk::Options link_options(const Settings& settings, const GatewayCall& call) {
  constexpr std::size_t request_bytes_min = 1024;  // The client library's minimum.
  zk::Options options{.servers = "localhost",
                      .session_timeout = zk::Duration(call_ms_max),
                      .call_timeout = zk::Duration(call_ms_max),
                      .follow_config = false,
                      .renew_session = call.owns_session(),
                      .circuit_breaker = {.failures = 0},
                      .max_request_bytes = std::max(settings.request_bytes_max, request_bytes_min),
                      .max_reply_bytes = std::max(zk::Options().max_reply_bytes, 2 * settings.request_bytes_max),
                      .restart_timeouts_on_reply = true};
  if (const std::optional<SessionToken>& token = call.token()) {
    options.session_id = token->id;
    options.session_password = token->password;
    options.session_timeout = zk::Duration(token->timeout_ms);
  }
  return options;
}

}  // namespace

GatewayLink::GatewayLink(ReadGate& gate, const GatewayCall& first, OnEnd on_end)
    : gate_(gate),
      host_(gate.host()),
      caller_(first.request().caller()),
      is_shared_(!first.token()),
      is_owned_(first.owns_session()),
      on_end_(std::move(on_end)),
      session_(link_options(host_.settings(), first), Prng(host_.random()), host_.now()) {}

GatewayLink::~GatewayLink() {
  std::ranges::for_each(running_, &GatewayCall::stop);
}

void GatewayLink::add(std::shared_ptr<GatewayCall> call) {
  make_way_for(*call);
  waiting_.push_back(std::move(call));
  wake();
}

void GatewayLink::make_way_for(GatewayCall& call) {
  if (call.exclusive_key().empty()) {
    return;
  }
  for (const Calls* calls : {&waiting_, &running_}) {
    for (const auto& other : *calls) {
      supersede(call, *other);
    }
  }
  wake();
}

void GatewayLink::retire() {
  is_retired_ = true;
  wake();
}

// turn() runs after the HTTP thread has read all pending requests, so that requests that arrive together are sent
// together.
void GatewayLink::wake() {
  if (!std::exchange(is_woken_, true)) {
    host_.after(0, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->is_woken_ = false;
        self->turn();
      }
    });
  }
}

void GatewayLink::wake_at(MonoTime when) {
  if (when < next_timer_) {
    next_timer_ = when;
    host_.after((elapsed_us(host_.now(), when) + 999) / 1000, [weak = weak_from_this(), when] {
      if (const auto self = weak.lock(); self && self->next_timer_ == when) {
        self->next_timer_ = client::end_of_time;
        self->turn();
      }
    });
  }
}

void GatewayLink::turn() {
  const MonoTime now = host_.now();
  const bool had_calls = !is_idle();
  if (!receive(now) || ((had_calls || is_shared_) && !advance(now))) {
    end();
    return;
  }
  if (had_calls) {
    // A connection that has been silent for longer gives a shorter lease than a new one (ServerLink::counts_from).
    idle_until_ = client::after(now, is_shared_ ? shared_session_idle : session_.timeout() / 5);
  }
  if (is_idle() && (is_retired_ || now >= idle_until_)) {
    if (!is_shared_) {
      end();
      return;
    }
    is_retired_ = true;
    session_.close();
  }
  MonoTime next = is_idle() && !is_shared_ ? idle_until_ : session_.next_wakeup();
  for (const Calls* calls : {&waiting_, &running_}) {
    for (const auto& call : *calls) {
      next = std::min(next, call->deadline());
    }
  }
  wake_at(next);
}

bool GatewayLink::receive(MonoTime now) {
  std::array<char, 64U << 10> buffer;
  while (has_input_ && stream_) {
    const net::Transfer got = stream_->read(buffer);
    if (got.bytes > 0) {
      session_.on_bytes(connection_, {buffer.data(), got.bytes}, now);
    } else if (got.ended && may_reconnect()) {
      stream_.reset();
      session_.on_closed(connection_, "the server closed the connection", now);
    } else if (got.ended) {
      return false;
    }
    has_input_ = got.bytes > 0;
  }
  return true;
}

bool GatewayLink::advance(MonoTime now) {
  // The next call must not wait behind a write that has run out of time.
  if (is_shared_ && !running_.empty() && now >= running_.front()->deadline()) {
    return false;
  }
  session_.tick(now);
  drop_finished_calls(now);
  if (session_.is_connected()) {
    has_connected_ = true;
    for (std::shared_ptr<GatewayCall>& call : std::exchange(waiting_, {})) {
      if (!running_.emplace_back(std::move(call))->refuse_if_abandoned()) {
        running_.back()->start(session_, gate_, [this] { wake(); });
      }
    }
    session_.tick(now);
    drop_finished_calls(now);
  }
  while (const std::optional<client::SessionAction> action = session_.take_action()) {
    if (stream_ && !may_reconnect()) {
      return false;
    }
    stream_.reset();
    if (action->kind == client::SessionAction::Kind::connect && !connect(action->connection, now)) {
      return false;
    }
  }
  if (stream_ && !session_.output().empty()) {
    session_.sent(stream_->send(session_.output()).bytes);
  }
  return !session_.has_ended();
}

bool GatewayLink::connect(client::ConnectionId connection, MonoTime now) {
  connection_ = connection;
  stream_ = host_.connect(caller_, is_shared_ && !is_owned_, [this] {
    has_input_ = true;
    shared_from_this()->turn();
  });
  session_.on_connected(connection, now);
  return stream_ != nullptr;
}

void GatewayLink::drop_finished_calls(MonoTime now) {
  for (Calls* calls : {&waiting_, &running_}) {
    std::erase_if(*calls, [this, now](const std::shared_ptr<GatewayCall>& call) {
      if (!call->is_answered() && now >= call->deadline()) {
        call->give_up();
      }
      if (call->is_answered()) {
        call->stop();
        is_retired_ = is_retired_ || (is_owned_ && !call->has_continuation());
      }
      return call->is_answered();
    });
  }
}

// The log has an entry when a session ends or moves to another connection. Writes before it have been answered, and
// writes after it have no effect, so no unanswered write is in doubt then.
void GatewayLink::end() {
  const replica::CloseReason reason =
      stream_ && !may_reconnect() ? stream_->close_reason() : replica::CloseReason::none;
  const bool is_clean =
      reason == replica::CloseReason::session_moved || reason == replica::CloseReason::session_expired;
  running_.insert(running_.end(), waiting_.begin(), waiting_.end());
  Calls interrupted;
  for (const std::shared_ptr<GatewayCall>& call : std::exchange(running_, {})) {
    if (!call->is_answered()) {
      if (!is_shared_ && session_.state() == zk::State::expired) {
        call->on_session_ended();
      } else if (reason == replica::CloseReason::test_fault) {
        // A repeat would hide the fault from the client that is being tested (W-402).
        call->fail(refusal_of({.code = zk::Code::connection_loss, .outcome = zk::Outcome::unknown}));
      } else if (is_clean || (has_connected_ && !call->is_in_doubt())) {
        interrupted.push_back(call);
      } else {
        call->give_up();
      }
    }
    call->stop();
  }
  on_end_(interrupted);
}

}  // namespace quorate::http_api
