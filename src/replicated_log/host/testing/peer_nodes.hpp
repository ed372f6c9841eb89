#pragma once

// For tests of the peer port: servers that are nothing but a port with a loop of its own, and strangers that speak the
// protocol by hand. The test turns all loops itself, in one thread.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <gtest/gtest.h>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/host/peers/peer_port.hpp"
#include "replicated_log/host/posix/loop_tags.hpp"
#include "replicated_log/host/posix/socket_transport.hpp"
#include "support/base/ids.hpp"
#include "support/net/clock.hpp"
#include "support/net/listener.hpp"
#include "support/net/poller.hpp"

namespace quorate::host::testing {

inline constexpr paxos::ClusterId our_cluster{.high = 1, .low = 1};

inline net::Listener any_listener(std::uint16_t port = 0, std::string_view host = "127.0.0.1") {
  return std::move(*net::Listener::open(*net::parse_address(host, port), 64));
}

inline formats::PeerIdentity identity_of(std::uint32_t id, std::uint64_t start = 1) {
  return {.cluster = our_cluster, .server = NodeId{id}, .incarnation = {.high = id, .low = 7}, .start = start};
}

class PeerNode {
 public:
  explicit PeerNode(formats::PeerIdentity self, std::uint16_t port = 0)
      : PeerNode(PeerPortConfig{.self = self}, port) {}
  // Whichever `host` the node listens on, its connections come from 127.0.0.1.
  explicit PeerNode(PeerPortConfig config, std::uint16_t port = 0, net::NameLookup::Resolve resolve = net::resolve,
                    std::string host = "127.0.0.1")
      : self_(config.self), host_(std::move(host)) {
    std::vector<net::Listener> listeners;
    listeners.push_back(any_listener(port, host_));
    address_port_ = listeners.front().address().port();
    transport_ = std::make_unique<SocketTransport>(poller_, std::move(listeners), nullptr, std::move(resolve));
    port_ = std::make_unique<PeerPort>(std::move(config), *transport_);
  }

  [[nodiscard]] NodeId id() const { return self_.server; }
  [[nodiscard]] std::uint16_t address_port() const { return address_port_; }
  [[nodiscard]] PeerPort& port() { return *port_; }
  // As the others list this server.
  [[nodiscard]] Peer as_peer() const {
    return {.id = self_.server, .incarnation = self_.incarnation, .host = host_, .port = address_port_};
  }

  // The clock of this server, ahead of the real one by what the test let pass.
  [[nodiscard]] MonoTime now() const { return after_ms(net::monotonic_now(), ahead_ms_); }
  void let_pass(std::int64_t milliseconds) { ahead_ms_ += milliseconds; }

  void turn() {
    const MonoTime time = now();
    poller_.wait(time, port_->has_work() ? time : after_ms(time, 1), ready_);
    for (const net::Ready& ready : ready_) {
      port_->on_event(transport_->take_event(ready), time);
    }
    port_->read(time);
    port_->tick(time);
    take(&PeerPort::take_events, events);
    take(&PeerPort::take_messages, messages);
    take(&PeerPort::take_founding, founding);
    port_->flush();
  }

  void know(std::vector<Peer> peers, paxos::Seats removed = {}) {
    port_->set_peers(std::move(peers), std::move(removed), now());
  }
  void send(const PeerNode& to, const formats::PeerMessage& message) { port_->send(to.id(), message); }
  [[nodiscard]] std::vector<LinkChange> changes_of(const PeerNode& peer) const {
    std::vector<LinkChange> changes;
    for (const LinkEvent& event : events) {
      if (event.peer == peer.id()) {
        changes.push_back(event.change);
      }
    }
    return changes;
  }
  [[nodiscard]] bool is_connected(const PeerNode& peer) const {
    const std::vector<LinkChange> changes = changes_of(peer);
    return !changes.empty() && changes.back() == LinkChange::connected;
  }

  std::vector<LinkEvent> events;  // All so far, as are these.
  std::vector<PeerPort::Received> messages;
  std::vector<PeerPort::FoundingReceived> founding;

 private:
  template <class T>
  void take(void (PeerPort::*from)(std::vector<T>&), std::vector<T>& into) {
    std::vector<T> news;
    (port_.get()->*from)(news);
    std::ranges::move(news, std::back_inserter(into));
  }

  formats::PeerIdentity self_;
  std::string host_;
  net::Poller poller_;
  std::uint16_t address_port_ = 0;
  std::unique_ptr<SocketTransport> transport_;
  std::unique_ptr<PeerPort> port_;
  std::int64_t ahead_ms_ = 0;
  std::vector<net::Ready> ready_;
};

// Turns the servers until `holds`; false after ten seconds.
[[nodiscard]] inline bool run_until(const std::vector<PeerNode*>& nodes, const std::function<bool()>& holds) {
  const MonoTime deadline = after_ms(net::monotonic_now(), 10'000);
  while (!holds()) {
    if (net::monotonic_now() > deadline) {
      return false;
    }
    for (PeerNode* const node : nodes) {
      node->turn();
    }
  }
  return true;
}

inline void introduce(const std::vector<PeerNode*>& nodes) {
  for (PeerNode* const node : nodes) {
    std::vector<Peer> others;
    for (const PeerNode* const other : nodes) {
      if (other != node) {
        others.push_back(other->as_peer());
      }
    }
    node->know(std::move(others));
  }
}

// Somebody at the other end of a connection, who says what the test wants.
class Stranger {
 public:
  explicit Stranger(const PeerNode& node)
      : stream_(std::move(*net::Stream::connect(*net::parse_address("127.0.0.1", node.address_port())))) {}
  explicit Stranger(net::Stream stream) : stream_(std::move(stream)) {}

  void say(ByteView bytes) {
    while (!bytes.empty()) {
      const net::Transfer sent = stream_.send(bytes);
      if (sent.ended) {
        return;
      }
      bytes.remove_prefix(sent.bytes);
    }
  }
  // Takes what is there, or so much of it; returns all that came so far.
  const std::string& listen(std::size_t bytes_max = SIZE_MAX) {
    const std::size_t end = heard_.size() + std::min(bytes_max, SIZE_MAX - heard_.size());
    std::array<char, 4096> block;
    net::Transfer got;
    do {
      got = stream_.read(block);
      heard_.append(block.data(), got.bytes);
    } while (got.bytes > 0 && heard_.size() < end);
    is_over_ = is_over_ || got.ended;
    return heard_;
  }
  [[nodiscard]] bool is_over() {
    listen();
    return is_over_;
  }

 private:
  net::Stream stream_;
  std::string heard_;
  bool is_over_ = false;
};

}  // namespace quorate::host::testing
