#include "zookeeper/replica/front/connections/reply_writer.hpp"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace quorate::replica {
namespace {

// How long a client may read nothing while the total output exceeds its limit.
constexpr std::int64_t reader_grace_us = 5'000'000;     // Applies when more output is queued for the client.
constexpr std::int64_t reader_timeout_us = 10'000'000;  // Applies even without new output.

}  // namespace

void ReplyWriter::send(Connection& connection, ByteView reply) {
  send_encoded(connection, [reply](std::string& out) { out.append(reply); });
}

void ReplyWriter::send_header(Connection& connection, const wire::ReplyHeader& header) {
  send_encoded(connection, [&header](std::string& out) { wire::encode_header_only(out, header); });
}

void ReplyWriter::send_event(Connection& connection, Zxid zxid, ByteView event) {
  if (!connection.is_serving()) {
    return;
  }
  // One entry can fire megabytes of events for each of many watchers, and exhaust the memory before the slow-reader
  // timeouts apply. So when the total output is too large, a client with a backlog is disconnected at once.
  if (flow_.output_bytes() > config_.sizes.backlog_bytes_max &&
      connection.output.size() > config_.outgoing_bytes_pause + connection.sending.large_reply_bytes) [[unlikely]] {
    cut_off(connection);
    return;
  }
  connection.last_zxid = zxid;
  stats_.event_bytes += event.size();
  sample_.count_watch_event(connection, event, clock_.now());
  const std::size_t before = connection.output.bytes().size();
  connection.output.bytes().append(event);
  count_packet(connection, before);
  queue(connection, before);
  table_.notify_shell_of_event(connection);
  connection.output.end_reply();
}

void ReplyWriter::finish_reply(Connection& connection, std::size_t before) {
  count_packet(connection, before);
  finish_part(connection, before);
}

inline void ReplyWriter::count_packet(Connection& connection, std::size_t before) {
  ++connection.stats.traffic.packets_sent;
  ++stats_.since_reset.traffic.packets_sent;
  const auto bytes = static_cast<std::int64_t>(connection.output.bytes().size() - before);
  stats_.reply_bytes_last = bytes;
  stats_.reply_bytes_min = stats_.reply_bytes_min < 0 ? bytes : std::min(stats_.reply_bytes_min, bytes);
  stats_.reply_bytes_max = std::max(stats_.reply_bytes_max, bytes);
  if (TrafficSample::wants_reply(connection, static_cast<std::size_t>(bytes))) [[unlikely]] {
    sample_.take_reply(connection, ByteView(connection.output.bytes()).substr(before), clock_.now());
  }
}

void ReplyWriter::finish_part(Connection& connection, std::size_t before) {
  table_.notify_shell(connection);
  queue(connection, before);
}

void ReplyWriter::queue(Connection& connection, std::size_t before) {
  if (connection.keeper_framing) [[unlikely]] {
    connection.keeper_framing->widen(connection.output.bytes(), before);
  }
  flow_.recount(connection);
  const std::size_t added = connection.output.bytes().size() - before;
  const std::size_t backlog = connection.output.size() - added;
  Connection::Sending& sending = connection.sending;
  if (backlog == 0) {
    sending = {.progressed = clock_.now(), .behind_since = clock_.now()};
  }
  // The limit applies to the backlog before this output. It is raised by the size of one large reply, so that events
  // queued behind that reply do not close the connection.
  if (backlog > config_.outgoing_bytes_max + sending.large_reply_bytes ||
      (backlog > config_.outgoing_bytes_pause && flow_.output_bytes() > config_.queued_bytes_max &&
       is_stalled(connection, reader_grace_us))) {
    ++stats_.slow_readers_closed;
    closer_.close(connection, CloseReason::slow_reader);
  } else if (backlog + added > config_.outgoing_bytes_max) {
    sending.large_reply_bytes = std::max(sending.large_reply_bytes, added);
  }
}

void ReplyWriter::record_latency(Connection& connection, MonoTime received, bool is_write) {
  connection.stats.last_reply = clock_.now();
  connection.stats.last_latency_us = std::max<std::int64_t>(0, elapsed_us(received, clock_.now()));
  const auto latency_us = static_cast<std::uint64_t>(connection.stats.last_latency_us);
  connection.stats.latency.record(latency_us);
  stats_.since_reset.latency.record(latency_us);
  (is_write ? stats_.write_latency_us : stats_.read_latency_us).record(latency_us);
}

void ReplyWriter::close_slow_readers() {
  const auto& slots = table_.slots();
  const auto exceeds_limit = [this](std::size_t times) {
    return flow_.output_bytes() / times > config_.queued_bytes_max;
  };
  // Even small backlogs count, because one unread reply for each of thousands of clients also fills the memory.
  for (std::size_t slot = 0; slot < slots.size() && exceeds_limit(1); ++slot) {
    if (slots[slot]->is_serving() && !slots[slot]->output.empty() && is_stalled(*slots[slot], reader_timeout_us)) {
      cut_off(*slots[slot]);
    }
  }
  // At twice the limit, FlowControl delays all writes. Slow readers are then disconnected too, largest backlog first.
  std::vector<std::pair<std::size_t, std::size_t>> slow;
  for (std::size_t slot = 0; slot < slots.size() && exceeds_limit(2); ++slot) {
    if (slots[slot]->is_serving() && !slots[slot]->output.empty() && is_slow(*slots[slot])) {
      slow.emplace_back(slots[slot]->output.size(), slot);
    }
  }
  std::ranges::sort(slow, std::greater());
  for (std::size_t next = 0; next < slow.size() && exceeds_limit(2); ++next) {
    cut_off(*slots[slow[next].second]);
  }
}

bool ReplyWriter::is_stalled(const Connection& connection, std::int64_t timeout_us) const {
  return elapsed_us(std::max(connection.sending.progressed, clock_.awake_since()), clock_.now()) > timeout_us;
}

// Whether the client, at its pace so far, needs more than reader_timeout_us for the rest of its output.
bool ReplyWriter::is_slow(const Connection& connection) const {
  const MonoTime since = std::max(connection.sending.behind_since, clock_.awake_since());
  const std::int64_t behind_ms = elapsed_us(since, clock_.now()) / 1000;
  const std::uint64_t allowance = connection.sending.sent_since * std::uint64_t{reader_timeout_us / 1000};
  return behind_ms > reader_grace_us / 1000 &&
         connection.output.size() * static_cast<std::uint64_t>(behind_ms) > allowance;
}

void ReplyWriter::cut_off(Connection& connection) {
  ++stats_.slow_readers_closed;
  closer_.close(connection, CloseReason::slow_reader);
  connection.output.release();
  flow_.recount(connection);
}

}  // namespace quorate::replica
