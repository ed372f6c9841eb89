#include "simulation/sim/cluster/tcp_connection.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/peer/peer_frame.hpp"
#include "replicated_log/host/peers/peer_types.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t retransmission_us = 200'000;  // Linux's minimum retransmission timeout, which then doubles.
constexpr std::int64_t rejection_us = 2'000;

// Returns whether the length field of the last frame in `bytes` points beyond their end.
bool announces_more(ByteView bytes) {
  constexpr std::size_t length_at = 8;
  std::size_t end = 0;
  while (end + formats::frame_header_bytes <= bytes.size()) {
    end += formats::frame_header_bytes + formats::get_little<std::uint32_t>(bytes.data() + end + length_at);
  }
  return end > bytes.size();
}

}  // namespace

TcpConnection::TcpConnection(const Surroundings& around, NodeId machine) : around_(around) {
  ends_[dialer].machine = machine;
  ends_[dialer].epoch = around.network.epoch(machine);
}

// ---- Connecting. A lost SYN is not retransmitted, because the peer layer gives up before TCP would.

void TcpConnection::dial(const net::Address& address) {
  Network& network = around_.network;
  const std::optional<Network::Destination> destination = network.find(address);
  if (!destination || network.draw_loss(machine(dialer), destination->machine)) {
    return;
  }
  around_.scheduler.after(network.draw_delay(machine(dialer), destination->machine),
                          [self = shared_from_this(), address] { self->arrive(address); });
}

void TcpConnection::arrive(const net::Address& address) {
  using enum Network::Path;
  Network& network = around_.network;
  const std::optional<Network::Destination> destination = network.find(address);
  if (!destination || ends_[dialer].is_closed) {
    return;
  }
  const NodeId from = machine(dialer);
  const NodeId to = destination->machine;
  if (network.path(from, to) == rejected) {
    return finish_connect(failure(ErrorCode::io, "no route to host"), rejection_us);
  }
  if (network.path(from, to) != open || network.path(to, from) != open) {
    return;
  }
  const Network::Listener* const listener = network.listener(*destination);
  if (listener == nullptr) {
    return finish_connect(failure(ErrorCode::refused, "connection refused"), network.draw_delay(to, from));
  }
  ends_[acceptor].machine = to;
  ends_[acceptor].epoch = network.epoch(to);
  is_established_ = true;
  finish_connect({}, network.draw_delay(to, from));
  (*listener)(shared_from_this());
}

void TcpConnection::finish_connect(Result<void> outcome, std::int64_t after_us) {
  outcome_ = std::move(outcome);
  around_.scheduler.after(after_us, [self = shared_from_this()] { self->tell(dialer, /*is_output=*/true); });
}

// ---- What a process does.

void TcpConnection::attach(Side side, std::uint32_t number, std::int64_t give_up_ms, Notify notify) {
  End& end = ends_[side];
  end.number = number;
  end.give_up_us = give_up_ms * 1000;
  end.notify = std::move(notify);
  if (!end.inbox.empty() || end.has_ended || end.is_broken) {
    tell(side);
  }
}

net::Transfer TcpConnection::read(Side side, std::span<char> into) {
  End& end = ends_[side];
  const bool is_over = end.has_ended || end.is_broken;
  if (end.inbox.empty()) {
    return {.blocked = !is_over, .ended = is_over, .broken = end.is_broken, .timed_out = end.has_timed_out};
  }
  const std::size_t bytes = end.inbox.copy(into.data(), into.size());
  end.inbox.erase(0, bytes);
  for (const TracedMessage& traced : std::exchange(end.arrived, {})) {
    around_.trace.receive(machine(opposite(side)), end.machine, traced.message, traced.id);
  }
  return {.bytes = bytes, .blocked = end.inbox.empty() && !is_over};
}

net::Transfer TcpConnection::send(Side side, ByteView bytes, std::vector<TracedMessage>& messages) {
  End& end = ends_[side];
  Network& network = around_.network;
  if (end.is_broken) {
    return {.ended = true, .broken = true, .timed_out = end.has_timed_out};
  }
  if (bytes.empty()) {
    return {};
  }
  const NodeId to = machine(opposite(side));
  const bool is_greeting = side == dialer ? !hello_ : !answer_;
  const bool has_messages = !is_greeting && bytes.size() > formats::frame_header_bytes;
  if (is_greeting) {
    note_greeting(side, bytes);
  }
  Segment segment{.bytes = std::string(bytes), .is_large = has_messages && hello_->lane == formats::Lane::bulk};
  if (const std::size_t limit = network.segments_max(end.machine, to);
      segment.is_large && limit > 0 && end.outgoing.size() >= limit) {
    end.is_blocked = true;
    return {.blocked = true};
  }
  if (has_messages) {
    segment.messages = std::exchange(messages, {});
  }
  if (network.draw(network.weather().garble_per_mille)) {
    garble(side, segment, is_greeting);
  }
  enqueue(side, std::move(segment));
  return {.bytes = bytes.size()};
}

void TcpConnection::garble(Side side, Segment& segment, bool is_greeting) {
  Prng& prng = around_.network.prng();
  char& byte = segment.bytes[prng.below(segment.bytes.size())];
  byte = static_cast<char>(byte ^ static_cast<char>(prng.between(1, 255)));
  is_garbled_ = true;
  drop(side, segment.messages, "corrupt");
  // A corrupted length field makes the receiver wait for bytes that never come, until the connection times out. Tell
  // the network that this fault lasts until then.
  if (is_greeting || announces_more(segment.bytes)) {
    const host::PeerPortConfig port{.self = {}, .election_ms = around_.knobs.timing.election_us / 1000};
    const std::int64_t timeout_ms =
        is_greeting ? host::peer_handshake_timeout_ms : 3 * port.silence_timeout_ms(hello_->lane) / 2;
    around_.network.note_arrival(after_ms(around_.scheduler.now(), timeout_ms));
  }
}

// Decodes and saves the handshake message of one side. Decoding cannot fail, because each side's first segment is a
// whole handshake message. An acceptor that gets a corrupted hello sends nothing at all.
void TcpConnection::note_greeting(Side side, ByteView bytes) {
  if (side == dialer) {
    const auto greeting = formats::decode_hello(bytes);
    ensure(greeting && *greeting, "a dialer begins with its hello");
    hello_ = (*greeting)->value;
  } else {
    const auto greeting = formats::decode_hello_answer(bytes);
    ensure(greeting && *greeting, "an acceptor begins with its answer");
    answer_ = (*greeting)->value;
  }
}

void TcpConnection::close(Side side) {
  End& end = ends_[side];
  end.is_closed = true;
  end.notify = nullptr;
  if (around_.network.is_shut_down()) {
    return;
  }
  drop(opposite(side), end.arrived, "down");
  if (is_established_ && !end.is_broken && !is_forgotten(side)) {
    enqueue(side, Segment{});
  }
}

// ---- What the kernels do.

void TcpConnection::enqueue(Side side, Segment segment) {
  constexpr std::uint64_t losses_a_reset = 8;
  End& end = ends_[side];
  Network& network = around_.network;
  const NodeId to = machine(opposite(side));
  // While reordering is on, MessageFaults has already delayed each message, so add only the minimum delay.
  std::int64_t delay_us =
      network.weather().reorders ? network.weather().delay_min_us : network.draw_delay(end.machine, to);
  if (network.draw_loss(end.machine, to)) {
    segment.resets = network.prng().chance(1, losses_a_reset);
    delay_us += segment.resets ? 0 : retransmission_us;
  }
  segment.arrival = after_us(around_.scheduler.now(), delay_us);
  if (!end.outgoing.empty()) {
    const std::int64_t pace_us = segment.is_large ? network.pace_us(end.machine, to) : 0;
    segment.arrival = std::max(segment.arrival, after_us(end.outgoing.back().arrival, pace_us));
  }
  network.note_arrival(segment.arrival);
  end.unacknowledged += segment.bytes.size();
  end.outgoing.push_back(std::move(segment));
  if (end.outgoing.size() == 1) {
    schedule(side);
  }
}

void TcpConnection::schedule(Side side) {
  around_.scheduler.at(ends_[side].outgoing.front().arrival, [self = shared_from_this(), side] { self->pump(side); });
}

void TcpConnection::pump(Side side) {
  End& end = ends_[side];
  bool has_delivered = false;
  while (!end.outgoing.empty() && end.outgoing.front().arrival <= around_.scheduler.now() && transmit(side)) {
    has_delivered = true;
  }
  if (!end.outgoing.empty()) {
    schedule(side);
  }
  if (has_delivered) {
    tell(opposite(side));
    if (std::exchange(end.is_blocked, false)) {
      tell(side, /*is_output=*/true);
    }
  }
}

// Returns whether the first segment has arrived.
bool TcpConnection::transmit(Side side) {
  End& from = ends_[side];
  End& to = ends_[opposite(side)];
  Segment& segment = from.outgoing.front();
  const Network::Path path = around_.network.path(from.machine, to.machine);
  const bool is_dropped =
      path == Network::Path::silent || (segment.is_large && around_.network.is_bulk_cut(from.machine, to.machine));
  const bool is_sender_gone = is_forgotten(side) && (is_dropped || !from.is_closed);
  const bool is_receiver_gone = to.is_closed || to.is_broken || is_forgotten(opposite(side));
  if (is_sender_gone || (is_receiver_gone && !is_dropped && path == Network::Path::open)) {
    reset(side, "down");
  } else if (is_dropped) {
    retransmit(side);
  } else if (path == Network::Path::rejected) {
    reset(side, "cut");
  } else if (segment.resets) {
    reset(side, "loss");
    reset(opposite(side), "loss");
  } else {
    to.has_ended = segment.bytes.empty();
    to.inbox += segment.bytes;
    std::ranges::move(segment.messages, std::back_inserter(to.arrived));
    from.unacknowledged -= segment.bytes.size();
    from.stuck_since.reset();
    from.outgoing.pop_front();
    return true;
  }
  return false;
}

void TcpConnection::retransmit(Side side) {
  End& end = ends_[side];
  const MonoTime now = around_.scheduler.now();
  end.stuck_since = end.stuck_since.value_or(now);
  const std::int64_t stuck_us = elapsed_us(*end.stuck_since, now);
  if (stuck_us >= end.give_up_us) {
    end.has_timed_out = true;
    return reset(side, "cut");
  }
  end.outgoing.front().arrival = after_us(now, std::min(stuck_us + retransmission_us, end.give_up_us - stuck_us));
  if (!end.is_closed) {
    around_.network.note_arrival(end.outgoing.front().arrival);
  }
}

void TcpConnection::reset(Side side, std::string_view reason) {
  End& end = ends_[side];
  end.is_broken = true;
  for (Segment& segment : std::exchange(end.outgoing, {})) {
    drop(side, segment.messages, reason);
  }
  tell(side);
}

void TcpConnection::drop(Side from, std::vector<TracedMessage>& messages, std::string_view reason) {
  for (const TracedMessage& traced : std::exchange(messages, {})) {
    around_.trace.drop(machine(from), machine(opposite(from)), traced.message, traced.id, reason);
  }
}

void TcpConnection::tell(Side side, bool is_output) const {
  if (const End& end = ends_[side]; end.notify) {
    end.notify({.number = end.number,
                .input = !is_output,
                .output = is_output,
                .hangup = !is_output && (end.has_ended || end.is_broken)});
  }
}

// Returns whether this side's machine has lost power or changed its address since the connection was made.
bool TcpConnection::is_forgotten(Side side) const {
  return ends_[side].epoch != around_.network.epoch(machine(side));
}

bool TcpConnection::is_healthy() const {
  const auto is_open = [this](Side side) {
    return !ends_[side].is_closed && !ends_[side].is_broken && !is_forgotten(side);
  };
  return is_established_ && !is_garbled_ && is_open(dialer) && is_open(acceptor);
}

}  // namespace quorate::sim
