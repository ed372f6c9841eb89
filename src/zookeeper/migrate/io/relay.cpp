#include "zookeeper/migrate/io/relay.hpp"

#include <array>
#include <cerrno>
#include <cstddef>
#include <poll.h>
#include <string>

namespace quorate::migrate {
namespace {

class RelayDirection {
 public:
  RelayDirection(net::Stream& from, net::Stream& to) : from_(from), to_(to) {}

  // Moves the bytes that are ready. Returns false if the receiver has closed the connection.
  bool advance() {
    if (wants_input()) {
      const net::Transfer got = from_.read(buffer_);
      pending_ = ByteView(buffer_).substr(0, got.bytes);
      has_input_ended_ = got.ended;
    }
    if (wants_output()) {
      const net::Transfer sent = to_.send(pending_);
      pending_.remove_prefix(sent.bytes);
      if (sent.ended) {
        return false;
      }
    }
    // Forwards a half-close, because a client may shut down its side after a four-letter word and then read the answer.
    if (has_input_ended_ && pending_.empty() && !is_finished_) {
      is_finished_ = true;
      to_.finish();
    }
    return true;
  }

  [[nodiscard]] bool wants_input() const { return pending_.empty() && !has_input_ended_; }
  [[nodiscard]] bool wants_output() const { return !pending_.empty(); }
  [[nodiscard]] bool is_finished() const { return is_finished_; }

 private:
  static constexpr std::size_t buffer_bytes = 32U << 10;

  net::Stream& from_;
  net::Stream& to_;
  std::string buffer_ = std::string(buffer_bytes, '\0');
  ByteView pending_;
  bool has_input_ended_ = false;
  bool is_finished_ = false;
};

// Builds the poll() entry for a socket. If neither input nor output is wanted, the entry is disabled, because poll()
// would otherwise report a hangup over and over.
pollfd relay_interest(const net::Stream& stream, bool wants_input, bool wants_output) {
  const auto events = static_cast<short>((wants_input ? POLLIN : 0) | (wants_output ? POLLOUT : 0));
  return {.fd = events == 0 ? -1 : stream.number(), .events = events, .revents = 0};
}

}  // namespace

void relay(net::Stream& client, net::Stream& server) {
  constexpr std::int64_t unread_ms_max = 60'000;
  for (net::Stream* stream : {&client, &server}) {
    stream->keep_alive();
    stream->give_up_after(unread_ms_max);
  }
  RelayDirection requests(client, server);
  RelayDirection replies(server, client);
  // If the server stops accepting requests, keep forwarding its replies, because the last one may still be unread.
  for (bool takes_requests = true;;) {
    takes_requests = takes_requests && requests.advance();
    if (!replies.advance() || replies.is_finished()) {
      return;
    }
    std::array<pollfd, 2> sockets{
        relay_interest(client, takes_requests && requests.wants_input(), replies.wants_output()),
        relay_interest(server, replies.wants_input(), takes_requests && requests.wants_output())};
    if (::poll(sockets.data(), sockets.size(), -1) < 0 && errno != EINTR) {
      return;
    }
  }
}

}  // namespace quorate::migrate
