#include "programs/server/clients/client_door.hpp"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <optional>
#include <sys/socket.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/loop_tags.hpp"
#include "support/base/ensure.hpp"

namespace quorate::server {

namespace {

constexpr int accepts_a_turn = 64;

}  // namespace

ClientDoor::ClientDoor(net::Poller& poller, ClientLimits& limits, std::vector<net::Listener> listeners, bool keep_alive,
                       std::function<void(NewClient&&)> let_in)
    : poller_(poller),
      limits_(limits),
      listeners_(std::move(listeners)),
      keep_alive_(keep_alive),
      let_in_(std::move(let_in)) {}

void ClientDoor::open() {
  ensure(watch(listeners_), "the listeners can be added to the poller at startup");
}

bool ClientDoor::watch(const std::vector<net::Listener>& listeners) {
  for (std::size_t position = 0; position < listeners.size(); ++position) {
    const net::Tag tag = make_tag(TagKind::listener, static_cast<std::uint32_t>(position));
    if (!poller_.add(listeners[position].number(), net::Interest::input_level, tag)) {
      return false;
    }
    // Defer the accept until data arrives, because the limits depend on the client address that a forwarding ticket
    // names.
    if (const int wait_seconds = 1; limits_.forward_tickets().is_enabled()) {
      (void)::setsockopt(listeners[position].number(), IPPROTO_TCP, TCP_DEFER_ACCEPT, &wait_seconds, sizeof(int));
    }
  }
  return true;
}

Result<void> ClientDoor::move(std::uint16_t port, int backlog) {
  std::vector<net::Listener> moved;
  for (const net::Listener& listener : listeners_) {
    net::Address address = listener.address();
    address.set_port(port);
    Result<net::Listener> opened = net::Listener::open(address, backlog);
    if (!opened) {
      return std::unexpected(opened.error());
    }
    moved.push_back(std::move(*opened));
  }
  if (!replace(std::move(moved))) {
    return failure(ErrorCode::io, "cannot add the listening socket to epoll");
  }
  return {};
}

bool ClientDoor::replace(std::vector<net::Listener> listeners) {
  if (!watch(listeners)) {
    return false;
  }
  listeners_ = std::move(listeners);
  return true;
}

// Switches to edge-triggered events, because level-triggered events for clients that cannot be accepted would make the
// loop spin. Changing the registration needs no kernel memory, unlike removing it and adding it again.
void ClientDoor::pause() {
  if (!std::exchange(paused_, true)) {
    report_clients(net::Interest::input_edge);
  }
}

void ClientDoor::report_clients(net::Interest interest) {
  for (std::size_t position = 0; position < listeners_.size(); ++position) {
    poller_.change(listeners_[position].number(), interest,
                   make_tag(TagKind::listener, static_cast<std::uint32_t>(position)));
  }
}

void ClientDoor::tick() {
  if (std::exchange(paused_, false)) {
    report_clients(net::Interest::input_level);
  }
}

void ClientDoor::on_ready(const net::Ready& ready, MonoTime now) {
  const std::uint32_t position = slot_of(ready.tag);
  if (position >= listeners_.size()) {
    return;
  }
  for (int count = 0; count < accepts_a_turn; ++count) {
    net::Listener::Accepted accepted;
    switch (listeners_[position].accept(accepted)) {
      case net::Listener::Outcome::none:
        return;
      case net::Listener::Outcome::exhausted:
        note_refusal("a client", "the system is out of memory", now);
        pause();
        return;
      case net::Listener::Outcome::refused:
        note_refusal("a client", "out of file descriptors; raise ulimit -n", now);
        break;
      case net::Listener::Outcome::accepted:
        admit(std::move(accepted), now);
        break;
    }
  }
}

// A connection that exceeds a limit is reset without a reply (protocol 14.1).
void ClientDoor::admit(net::Listener::Accepted&& accepted, MonoTime now) {
  accepted.peer = limits_.forward_tickets().redeem(accepted.stream.number(), now).value_or(accepted.peer);
  std::string host = accepted.peer.host();
  if (const char* limit = limits_.enter(host)) {
    note_refusal(host, limit, now);
    accepted.stream.abort();
    return;
  }
  if (keep_alive_) {
    accepted.stream.keep_alive();
  }
  let_in_(NewClient{.stream = std::move(accepted.stream), .host = std::move(host), .port = accepted.peer.port()});
}

// Counts the refusal, and logs at most one line a second.
void ClientDoor::note_refusal(const std::string& host, const char* why, MonoTime now) {
  ++refused_;
  if (const std::optional<std::uint64_t> unsaid = refusal_lines_.admit(now)) {
    log_warning(fmt::format("refused {}: {} ({} similar messages suppressed){}", host, why, *unsaid,
                            limits_.zookeeper_phrase(host, why)));
  }
}

}  // namespace quorate::server
