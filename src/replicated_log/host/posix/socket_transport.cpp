#include "replicated_log/host/posix/socket_transport.hpp"

#include <utility>

#include "replicated_log/host/posix/loop_tags.hpp"
#include "support/net/clock.hpp"
#include "support/net/tls/session.hpp"

namespace quorate::host {

namespace {

const std::atomic<bool>* partition_switch = nullptr;

bool is_partitioned() {
  return partition_switch != nullptr && *partition_switch;
}

class SocketConnection final : public Connection {
 public:
  SocketConnection(net::Stream stream, net::Poller& poller, bool verifies_host)
      : stream_(std::move(stream)), poller_(poller), verifies_host_(verifies_host) {}

  [[nodiscard]] net::Stream& stream() { return stream_; }

  Result<void> attach(std::uint32_t number, std::int64_t give_up_ms, bool watches_output) override {
    stream_.give_up_after(give_up_ms);
    tag_ = make_tag(TagKind::peer_link, number);
    return poller_.add(stream_.number(), interest(watches_output), tag_);
  }
  void watch_output(bool is_on) override { poller_.change(stream_.number(), interest(is_on), tag_); }
  [[nodiscard]] Result<void> connect_outcome() const override {
    Result<void> outcome = stream_.connect_outcome();
    // If nothing listens on a local port, the kernel may pick that same port as the source, and the socket connects to
    // itself. Treat that as a refused connection.
    if (outcome && stream_.local_address() == stream_.peer_address()) {
      return failure(ErrorCode::refused, "connection refused");
    }
    return outcome;
  }

  net::Transfer read(std::span<char> into) override {
    if (is_partitioned()) [[unlikely]] {
      has_lost_bytes_ = true;
      const net::Transfer lost = stream_.read(into);
      return {.blocked = lost.blocked, .ended = lost.ended, .broken = lost.ended, .timed_out = lost.ended};
    }
    return has_lost_bytes_ ? timed_out : stream_.read(into);
  }
  net::Transfer send(ByteView bytes) override {
    if (is_partitioned()) [[unlikely]] {
      has_lost_bytes_ = true;
      return {.bytes = bytes.size()};
    }
    return has_lost_bytes_ ? timed_out : stream_.send(bytes);
  }
  [[nodiscard]] std::uint64_t unacknowledged() const override { return stream_.unacknowledged(); }

  [[nodiscard]] bool is_encrypted() const override { return stream_.is_encrypted(); }
  [[nodiscard]] std::string encryption_failure() const override { return net::tls::failure_of(stream_); }
  [[nodiscard]] bool must_verify_host() const override {
    return is_encrypted() && verifies_host_ && net::tls::established(stream_).subject;
  }
  [[nodiscard]] bool is_certified_for(const std::string& host) const override {
    return net::tls::peer_matches_host(stream_, host);
  }

 private:
  static constexpr net::Transfer timed_out{.ended = true, .broken = true, .timed_out = true};

  static net::Interest interest(bool watches_output) {
    return watches_output ? net::Interest::input_or_output : net::Interest::input_edge;
  }

  net::Stream stream_;
  net::Poller& poller_;
  bool verifies_host_;
  bool has_lost_bytes_ = false;  // The stream has a gap, so it must end when the partition does.
  net::Tag tag_{};
};

class DnsLookup final : public Lookup {
 public:
  explicit DnsLookup(net::NameLookup lookup) : lookup_(std::move(lookup)) {}
  [[nodiscard]] const Addresses* answer() const override { return lookup_.answer(); }

 private:
  net::NameLookup lookup_;
};

}  // namespace

void cut_peers_while(const std::atomic<bool>* is_cut) {
  partition_switch = is_cut;
}

net::Stream& socket_of(PeerLink& link) {
  return static_cast<SocketConnection&>(link.connection()).stream();
}

SocketTransport::SocketTransport(net::Poller& poller, std::vector<net::Listener> listeners,
                                 std::shared_ptr<const LinkSecurity> security, net::NameLookup::Resolve resolve)
    : poller_(poller), listeners_(std::move(listeners)), security_(std::move(security)), resolve_(std::move(resolve)) {
  for (std::uint32_t number = 0; number < listeners_.size(); ++number) {
    poller_.watch(listeners_[number].number(), make_tag(TagKind::peer_listener, number));
  }
  poller_.watch(lookup_waker_->number(), make_tag(TagKind::peer_names));
}

TransportEvent SocketTransport::take_event(const net::Ready& ready) {
  TransportEvent event{
      .number = slot_of(ready.tag), .input = ready.input, .output = ready.output, .hangup = ready.hangup};
  if (kind_of(ready.tag) == TagKind::peer_listener) {
    event.kind = TransportEvent::Kind::listener;
  } else if (kind_of(ready.tag) == TagKind::peer_names) {
    event.kind = TransportEvent::Kind::lookup;
    lookup_waker_->drain();
  }
  return event;
}

std::vector<net::Listener> SocketTransport::take_listeners() {
  for (const net::Listener& listener : listeners_) {
    poller_.remove(listener.number());
  }
  return std::exchange(listeners_, {});
}

MonoTime SocketTransport::now() const {
  return net::monotonic_now();
}

WallTime SocketTransport::wall_time() const {
  return net::wall_now();
}

std::unique_ptr<Connection> SocketTransport::wrap(net::Stream stream) const {
  return std::make_unique<SocketConnection>(std::move(stream), poller_,
                                            security_ != nullptr && security_->verifies_client_host());
}

Result<std::unique_ptr<Connection>> SocketTransport::connect(const net::Address& address) {
  Result<net::Stream> stream = net::Stream::connect(address);
  if (!stream) {
    return std::unexpected(std::move(stream.error()));
  }
  return wrap(std::move(*stream));
}

Transport::Accepted SocketTransport::accept(std::uint32_t listener) {
  using enum net::Listener::Outcome;
  net::Listener::Accepted client;
  const net::Listener::Outcome outcome = listener < listeners_.size() ? listeners_[listener].accept(client) : none;
  if (outcome == accepted) {
    return {.connection = wrap(std::move(client.stream)),
            .source = client.peer,
            .handshake = security_ != nullptr ? security_->accept(handshake_limit_, client.peer) : nullptr};
  }
  return {.was_refused = outcome == refused, .is_exhausted = outcome == exhausted};
}

void SocketTransport::pause_listeners(bool is_on) {
  for (std::uint32_t number = 0; number < listeners_.size(); ++number) {
    poller_.change(listeners_[number].number(), is_on ? net::Interest::input_edge : net::Interest::input_level,
                   make_tag(TagKind::peer_listener, number));
  }
}

std::unique_ptr<Lookup> SocketTransport::look_up(const std::string& host, std::uint16_t port) {
  return std::make_unique<DnsLookup>(net::NameLookup(host, port, lookup_waker_, resolve_));
}

std::size_t SocketTransport::handshake_ways() const {
  return security_ != nullptr ? security_->outbound_ways() : 0;
}

std::unique_ptr<Handshake> SocketTransport::handshake_outbound(std::size_t way, const std::string& host,
                                                               const net::Address& address) {
  return security_->connect(way, host, address);
}

}  // namespace quorate::host
