#include "programs/server/clients/client_port.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <malloc.h>
#include <optional>
#include <sched.h>
#include <span>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/loop_tags.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/tree/common/session_ids.hpp"

namespace quorate::server {

namespace {

constexpr std::size_t block_bytes = 128U << 10;
// Closing a socket costs as much as many requests, and thousands of clients may hang up at once (S-211).
constexpr std::size_t hangups_a_turn = 32;
constexpr std::int64_t linger_ms = 2000;
// A closing connection is reset if its client reads nothing for this long. The Front no longer tracks it, but it still
// holds a descriptor and a buffer, and counts toward its address's connection limit (S-203).
constexpr std::int64_t close_patience_ms = 10'000;
// A closing connection is reset after this time even if its client is still reading slowly.
constexpr std::int64_t close_total_ms = 60'000;

// A client that may have lost its session must be disconnected at once. If it first had to read a backlog of replies,
// it would learn of the loss long after others have taken its locks.
bool may_have_lost_session(const replica::Front::Action& action) {
  using enum replica::CloseReason;
  return action.close && (action.reason == session_expired || action.reason == session_moved ||
                          action.reason == no_leader || action.reason == state_replaced);
}

}  // namespace

ClientPort::ClientPort(ClientLimits& limits, net::Poller& poller, replica::Front& front)
    : limits_(limits),
      poller_(poller),
      front_(front),
      block_(block_bytes, '\0'),
      close_lines_(front.config().frame_bytes_max) {
  front.share_cap_budgets(limits.cap_budgets());
  front.limit_digest_logins([&passwords = limits.passwords()](const std::string& address, SessionId session,
                                                              const replica::VerifiedIdentity& identity,
                                                              MonoTime now) -> std::optional<MonoTime> {
    if (!passwords.has_room(address, now, ClientLimits::login_wait_ms_max)) {
      return std::nullopt;
    }
    const MonoTime turn =
        identity.is_super ? passwords.turn(address, false, now) : passwords.digest_turn(address, identity.id, now);
    return passwords.keep_turn(session, identity.id, turn, now);
  });
}

std::string_view ClientPort::host_of(replica::ConnectionRef connection) const {
  const bool is_here = connection.slot < connections_.size() && connections_[connection.slot].life == connection.life;
  return is_here ? std::string_view(connections_[connection.slot].host) : std::string_view();
}

std::set<std::pair<std::string_view, std::uint16_t>> ClientPort::encrypted_clients() const {
  std::set<std::pair<std::string_view, std::uint16_t>> clients;
  for (const Connection& connection : connections_) {
    if (connection.stream.is_encrypted()) {
      clients.emplace(connection.host, connection.port);
    }
  }
  return clients;
}

void ClientPort::on_ready(const net::Ready& ready, MonoTime now) {
  const std::uint32_t slot = slot_of(ready.tag);
  now_ = now;
  if (kind_of(ready.tag) == TagKind::lingering) {
    drain(slot);
    return;
  }
  if (slot >= connections_.size() || !connections_[slot].stream.is_open() ||
      tag_of(ref_of(slot, connections_[slot])) != ready.tag) {
    return;  // The connection was closed earlier in this iteration.
  }
  Connection& connection = connections_[slot];
  if (ready.broken && (connection.parked || connection.has_finished)) {
    forget(slot);  // Unlike for other broken connections, the remaining input is not read first.
    return;
  }
  connection.broken = connection.broken || ready.broken;
  connection.hangup = connection.hangup || ready.hangup;
  if (ready.input) {
    enqueue(slot);
  }
  if (ready.output && connection.blocked) {
    connection.blocked = false;
    poller_.change(connection.stream.number(), net::Interest::input_edge, ready.tag);
    send(slot);
  }
}

void ClientPort::take(NewClient&& client, MonoTime now) {
  const replica::ConnectionRef ref = front_.open(client.host, client.port, now);
  if (ref.slot >= connections_.size()) {
    connections_.resize(ref.slot + 1U);
  }
  Connection& connection = connections_[ref.slot];
  ensure(!connection.stream.is_open(), "a connection slot is reused only after its socket was closed");
  connection = Connection{.stream = std::move(client.stream),
                          .life = ref.life,
                          .host = std::move(client.host),
                          .port = client.port,
                          .close_report = std::move(client.close_report)};
  if (!poller_.add(connection.stream.number(), net::Interest::input_edge, tag_of(ref))) {
    front_.closed(ref);
    limits_.left(connection.close_report ? "" : connection.host);
    connection.stream.abort();
    return;
  }
  ++open_;
  connection.certificate = std::move(client.certificate);
  if (client.identity) {
    (void)front_.add_identity(ref, *client.identity);  // On failure, the Front closes the connection.
  }
  if (client.is_borrowed) {
    (void)front_.add_identity(
        ref, {.scheme = std::string(tree::borrowed_mark.scheme), .id = std::string(tree::borrowed_mark.id)});
  }
  if (connection.stream.is_encrypted()) {
    enqueue(ref.slot);  // Its first request may have been received with the handshake.
  }
  log_debug(fmt::format("connection from {}:{}", connection.host, connection.port));
}

void ClientPort::enqueue(std::uint32_t slot) {
  Connection& connection = connections_[slot];
  if (!connection.queued) {
    connection.queued = true;
    if (connection.hangup && !connection.is_ending) {
      hung_up_.push_back(slot);
    } else {
      readable_.push_back(slot);
    }
  }
}

void ClientPort::read(MonoTime now) {
  now_ = now;
  std::swap(readable_, batch_);
  for (std::size_t count = 0; count < hangups_a_turn && !hung_up_.empty(); ++count) {
    batch_.push_back(hung_up_.pop_front());
    connections_[batch_.back()].is_ending = connections_[batch_.back()].hangup;
  }
  for (const std::uint32_t slot : batch_) {
    connections_[slot].queued = false;
    read_one(slot);
  }
  batch_.clear();
}

void ClientPort::read_one(std::uint32_t slot) {
  Connection& connection = connections_[slot];
  if (!connection.stream.is_open() || connection.closing) {
    return;
  }
  const replica::ConnectionRef ref = ref_of(slot, connection);
  if (!front_.wants_input(ref)) {
    if (connection.broken) {
      forget(slot);
      return;
    }
    parked_ += std::exchange(connection.parked, true) ? 0U : 1U;  // The Front reports when it wants input again.
    if (!connection.has_finished) {
      front_.heard(ref, now_);
    }
    return;
  }
  const net::Transfer got = connection.stream.read(std::span(block_));
  if (got.bytes > 0) {
    front_.receive(ref, ByteView(block_.data(), got.bytes), now_);
  }
  if (got.ended) {
    log_debug(fmt::format("the client at {}:{} closed its connection", connection.host, connection.port));
    if (got.broken || connection.broken) {
      forget(slot);
    } else {
      finish(slot);
    }
  } else if (!got.blocked || connection.hangup) {
    enqueue(slot);
  }
}

void ClientPort::obey(std::span<const replica::ConnectionAction> actions) {
  for (const replica::Front::Action& action : actions) {
    const std::uint32_t slot = action.connection.slot;
    if (slot >= connections_.size() || !connections_[slot].stream.is_open() ||
        connections_[slot].life != action.connection.life) {
      continue;
    }
    Connection& connection = connections_[slot];
    if (action.close && !connection.closing) {
      begin_close(slot, action);
    }
    if (action.abort || (connection.blocked && may_have_lost_session(action))) {
      // If the send buffer is full, reset the connection to discard it. Otherwise close normally, as ZooKeeper does
      // (protocol 1.8).
      if (connection.blocked) {
        connection.stream.abort();
      }
      forget(slot);
      continue;
    }
    if (connection.parked && front_.wants_input(action.connection)) {
      unpark(slot);
    }
    if (!connection.blocked) {
      send(slot);
      if (connection.stream.is_open() && connection.blocked && may_have_lost_session(action)) {
        connection.stream.abort();  // More was left to be sent than the socket holds.
        forget(slot);
      }
    }
  }
}

void ClientPort::unpark(std::uint32_t slot) {
  connections_[slot].parked = false;
  --parked_;
  enqueue(slot);
}

void ClientPort::begin_close(std::uint32_t slot, const replica::Front::Action& action) {
  Connection& connection = connections_[slot];
  connection.closing = true;
  connection.close_reason = action.reason;
  connection.close_deadline = after_ms(now_, close_patience_ms);
  connection.close_end = after_ms(now_, close_total_ms);
  ++closing_;
  if (const std::optional<EventLine> line = close_lines_.line_for(action, connection.host, connection.port, now_)) {
    log_at(line->level, line->text);
  }
}

void ClientPort::send(std::uint32_t slot) {
  constexpr std::size_t large_send_bytes = 64U << 10;
  Connection& connection = connections_[slot];
  const replica::ConnectionRef ref = ref_of(slot, connection);
  for (std::string_view bytes = front_.outgoing(ref); !bytes.empty(); bytes = front_.outgoing(ref)) {
    const net::Transfer sent = connection.stream.send(bytes);
    front_.sent(ref, sent.bytes);
    connection.sent += sent.bytes;
    if (sent.bytes > large_send_bytes) {
      // The kernel tends to wake the log's threads on this core, where they would wait for a run of large replies.
      (void)::sched_yield();
    }
    if (sent.bytes > 0) {
      front_.listens(ref, now_);
      connection.close_deadline = std::min(after_ms(now_, close_patience_ms), connection.close_end);
    }
    if (sent.ended) {
      forget(slot);
      return;
    }
    if (sent.blocked) {
      connection.blocked = true;
      poller_.change(connection.stream.number(), net::Interest::input_or_output, tag_of(ref));
      return;
    }
  }
  if (connection.closing) {
    linger(slot);
  } else {
    end_if_through(slot);
  }
}

// Handles the end of the client's input. The client may still read replies.
void ClientPort::finish(std::uint32_t slot) {
  connections_[slot].has_finished = true;
  front_.finished(ref_of(slot, connections_[slot]));
  end_if_through(slot);
}

void ClientPort::end_if_through(std::uint32_t slot) {
  if (connections_[slot].has_finished && front_.is_through(ref_of(slot, connections_[slot]))) {
    forget(slot);
  }
}

void ClientPort::forget(std::uint32_t slot) {
  Connection& connection = connections_[slot];
  connection.stream.close();
  connection.certificate.reset();
  front_.closed(ref_of(slot, connection));
  closing_ -= connection.closing ? 1U : 0U;
  parked_ -= std::exchange(connection.parked, false) ? 1U : 0U;
  limits_.left(connection.close_report ? "" : connection.host);
  --open_;
}

void ClientPort::linger(std::uint32_t slot) {
  Connection& connection = connections_[slot];
  if (connection.close_report) {
    *connection.close_report = connection.close_reason;
  }
  connection.stream.finish();
  connection.stream.set_layer(nullptr);  // Further input is discarded, so it need not be decrypted.
  limits_.lingers();
  std::uint32_t position = 0;
  if (free_lingering_.empty()) {
    position = static_cast<std::uint32_t>(lingering_.size());
    lingering_.emplace_back();
  } else {
    position = free_lingering_.back();
    free_lingering_.pop_back();
  }
  lingering_[position].deadline = after_ms(now_, linger_ms);
  poller_.change(connection.stream.number(), net::Interest::input_edge, make_tag(TagKind::lingering, position));
  lingering_[position].stream = std::move(connection.stream);
  forget(slot);
  drain(position);
}

void ClientPort::drain(std::uint32_t position) {
  net::Stream& stream = lingering_[position].stream;
  if (!stream.is_open()) {
    return;
  }
  // Discard a few blocks per event. A client that sends more is reset below, and a slower one is closed at the
  // deadline.
  for (int count = 0; count < 4; ++count) {
    const net::Transfer got = stream.read(std::span(block_));
    if (got.ended) {
      end_lingering(position);
      return;
    }
    if (got.bytes == 0) {
      return;
    }
  }
  stream.abort();
  end_lingering(position);
}

void ClientPort::end_lingering(std::uint32_t position) {
  lingering_[position].stream.close();
  free_lingering_.push_back(position);
  limits_.lingers_no_more();
}

void ClientPort::tick(MonoTime now) {
  now_ = now;
  go_on_reading();
  hear_readers();
  end_deaf_ones();
  end_lingering_ones();
  give_memory_back();
}

// Polls the parked connections, because the Front does not report when other connections have freed capacity.
void ClientPort::go_on_reading() {
  for (std::uint32_t slot = 0; slot < connections_.size() && parked_ > 0; ++slot) {
    Connection& connection = connections_[slot];
    if (connection.parked && connection.stream.is_open() && front_.wants_input(ref_of(slot, connection))) {
      unpark(slot);
    }
  }
}

// A client that is reading its replies counts as alive. Its pings cannot get through, because the server does not read
// from a connection with a large backlog of replies.
void ClientPort::hear_readers() {
  for (std::uint32_t slot = 0; slot < connections_.size(); ++slot) {
    Connection& connection = connections_[slot];
    if ((connection.parked || connection.blocked || connection.has_finished) && connection.stream.is_open()) {
      const std::uint64_t arrived = connection.sent - connection.stream.unacknowledged();
      if (std::exchange(connection.arrived, arrived) < arrived) {
        front_.listens(ref_of(slot, connection), now_);
        if (connection.parked || connection.has_finished) {
          front_.heard(ref_of(slot, connection), now_);
        }
      }
    }
  }
}

// Returns memory to the system after a peak of unread replies or buffers. The allocator would otherwise keep it
// forever, which can amount to a gigabyte.
void ClientPort::give_memory_back() {
  constexpr std::size_t flood_bytes = 64U << 20;
  const std::size_t most = front_.take_most_waiting();
  given_up_bytes_ += front_.take_given_up();
  const bool is_flood = most > flood_bytes || given_up_bytes_ > flood_bytes;
  if (std::exchange(had_flood_, had_flood_ || is_flood) && most < flood_bytes / 8) {
    had_flood_ = false;
    given_up_bytes_ = 0;
    (void)::malloc_trim(0);
  }
}

void ClientPort::end_deaf_ones() {
  for (std::uint32_t slot = 0; slot < connections_.size() && closing_ > 0; ++slot) {
    Connection& connection = connections_[slot];
    if (connection.stream.is_open() && connection.closing && connection.close_deadline <= now_) {
      connection.stream.abort();
      forget(slot);
    }
  }
}

void ClientPort::end_lingering_ones() {
  if (free_lingering_.size() == lingering_.size()) {
    return;
  }
  for (std::uint32_t position = 0; position < lingering_.size(); ++position) {
    Lingering& each = lingering_[position];
    if (each.stream.is_open() && each.deadline <= now_) {
      end_lingering(position);
    }
  }
}

}  // namespace quorate::server
