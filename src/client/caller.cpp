#include "client/caller.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "net/clock.hpp"

namespace quorate::client {

namespace {

constexpr std::int64_t tick_ms = 1000;
constexpr std::int64_t close_patience_ms = 1000;

}  // namespace

Error Caller::trouble() const {
  const Error* const failure = channel_->failure();
  return failure != nullptr ? *failure : Error{.code = ErrorCode::io, .message = "timed out waiting for a response"};
}

bool Caller::wait(Incoming& into, MonoTime end) {
  while (!channel_->connection().next(into)) {
    const MonoTime now = net::monotonic_now();
    if (channel_->failure() != nullptr || now >= end) {
      return false;
    }
    channel_->tick(now);
    channel_->flush();
    poller_->wait(now, std::min(end, after_ms(now, tick_ms)), ready_);
    if (!ready_.empty()) {
      channel_->on_output();
      (void)channel_->read(buffer_);
    }
  }
  return true;
}

Result<Caller> Caller::open(const std::vector<net::Address>& servers, std::int64_t patience_ms) {
  Error troubles{.code = ErrorCode::invalid, .message = servers.empty() ? "no server was specified" : ""};
  for (const net::Address& server : servers) {
    Caller caller;
    Result<Channel> channel = Channel::open(server, Settings{}, *caller.poller_, net::Tag{});
    if (channel) {
      caller.channel_ = std::make_unique<Channel>(std::move(*channel));
      const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
      Incoming incoming;
      while (caller.wait(incoming, end)) {
        if (std::holds_alternative<SessionOpened>(incoming)) {
          return caller;
        }
      }
    }
    const Error trouble = channel ? caller.trouble() : channel.error();
    troubles.code = trouble.code;
    troubles.message += (troubles.message.empty() ? "" : "; ") + net::describe(server) + ": " + trouble.message;
  }
  return std::unexpected(std::move(troubles));
}

Result<Caller::Answer> Caller::call(wire::Opcode opcode, ByteView body, std::int64_t patience_ms) {
  const std::int32_t xid = channel_->connection().submit(opcode, body, 0);
  const MonoTime end = after_ms(net::monotonic_now(), patience_ms);
  Incoming incoming;
  while (wait(incoming, end)) {
    const auto* const reply = std::get_if<Reply>(&incoming);
    if (reply != nullptr && reply->xid == xid) {
      return Answer{.error = reply->error, .body = std::string(reply->body)};
    }
  }
  return std::unexpected(trouble());
}

void Caller::close() {
  channel_->connection().submit_close(0);
  Incoming incoming;
  const MonoTime end = after_ms(net::monotonic_now(), close_patience_ms);
  while (wait(incoming, end) && !std::holds_alternative<Reply>(incoming)) {
  }
}

}  // namespace quorate::client
