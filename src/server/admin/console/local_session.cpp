#include "server/admin/console/local_session.hpp"

#include <array>
#include <chrono>
#include <future>
#include <memory>
#include <span>
#include <sys/socket.h>
#include <utility>

#include "net/clock.hpp"
#include "wire/zookeeper/client/replies.hpp"
#include "wire/zookeeper/client/requests.hpp"
#include "wire/zookeeper/jute.hpp"

namespace quorate::server {

LocalSession::~LocalSession() {
  if (is_usable_) {
    (void)request(wire::Opcode::close_session, {});  // If that fails, the session expires.
  }
}

bool LocalSession::open(const Caller& caller) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return false;
  }
  stream_ = net::BlockingStream(net::Stream(net::Descriptor(ends[0])), [this] { return !is_loop_running(); });
  // A refusal closes the server's end, which the handshake notices.
  NewClient client{.stream = net::Stream(net::Descriptor(ends[1])), .host = caller.ip, .identity = caller.identity};
  loop_.post([arriving = std::move(client)](LoopView& loop) mutable { loop.admit_client(std::move(arriving)); });
  std::string frame;
  wire::append_connect_frame(frame, {.timeout_ms = timeout_ms});
  const std::optional<std::string> answer = send_frame(frame) ? next_frame() : std::nullopt;
  const std::optional<wire::SessionGrant> grant = answer ? wire::decode_session_grant(*answer) : std::nullopt;
  is_usable_ = grant && !grant->is_refusal();
  return is_usable_;
}

std::optional<LocalSession::Reply> LocalSession::request(wire::Opcode opcode, ByteView body) {
  send(opcode, body);
  return next_reply();
}

void LocalSession::send(wire::Opcode opcode, ByteView body) {
  std::string frame;
  wire::append_request_frame(frame, ++xid_, opcode, body);
  is_usable_ = is_usable_ && send_frame(frame);
}

std::optional<LocalSession::Reply> LocalSession::next_reply() {
  const std::optional<std::string> answer = is_usable_ ? next_frame() : std::nullopt;
  const std::optional<wire::ServerMessage> message = answer ? wire::decode_server_message(*answer) : std::nullopt;
  if (!message || message->xid != ++answered_xid_) {
    is_usable_ = false;
    return std::nullopt;
  }
  return Reply{.status = tree::Status{message->error}, .body = std::string(message->body)};
}

bool LocalSession::on_loop(std::function<void(LoopView&)> task) {
  // A task that is destroyed without running breaks the promise, which ends the wait too.
  std::promise<void> promise;
  const std::future<void> ended = promise.get_future();
  const auto has_run = std::make_shared<bool>(false);
  loop_.post([has_run, run = std::move(task), done = std::move(promise)](LoopView& loop) mutable {
    run(loop);
    *has_run = true;
    done.set_value();
  });
  const MonoTime deadline = after_ms(net::monotonic_now(), timeout_ms);
  while (ended.wait_for(std::chrono::milliseconds(net::BlockingStream::check_interval_ms)) !=
         std::future_status::ready) {
    if (net::monotonic_now() >= deadline || !is_loop_running()) {
      return false;
    }
  }
  return *has_run;
}

bool LocalSession::send_frame(ByteView frame) {
  return stream_.send(frame, {.idle_ms = timeout_ms, .deadline = after_ms(net::monotonic_now(), timeout_ms)})
      .has_value();
}

std::optional<std::string> LocalSession::next_frame() {
  const MonoTime deadline = after_ms(net::monotonic_now(), timeout_ms);
  const std::optional<std::string> header = receive(4, deadline);
  const std::int32_t length = header ? wire::Reader(*header).read_int() : -1;
  return length < 0 ? std::nullopt : receive(static_cast<std::size_t>(length), deadline);
}

std::optional<std::string> LocalSession::receive(std::size_t bytes, MonoTime deadline) {
  std::string received(bytes, '\0');
  for (std::size_t filled = 0; filled < bytes;) {
    const auto got = stream_.read(std::span(received).subspan(filled), {.idle_ms = timeout_ms, .deadline = deadline});
    if (got.value_or(0) == 0) {
      return std::nullopt;
    }
    filled += *got;
  }
  return received;
}

// A loop that has ended answers nothing and may keep its sockets open, and the process waits for this thread.
bool LocalSession::is_loop_running() const {
  return loop_.vitals(net::monotonic_now()).stage == admin::Stage::running;
}

}  // namespace quorate::server
