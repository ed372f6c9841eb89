#include "zookeeper/replica/front/requests/request_reader.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>

#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/replica/front/connections/frames.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t arrivals_max = 1024;  // The limit on the arrival times recorded per connection.
constexpr std::size_t word_bytes = 4;
constexpr std::size_t trace_mask_bytes = 8;

// Any other word is interpreted as a frame length, and refused as too large (protocol 1.9).
constexpr auto four_letter_words =
    std::to_array<std::string_view>({"ruok", "isro", "gtmk", "stmk", "srst", "crst", "dirs", "envi", "srvr", "stat",
                                     "conf", "cons", "dump", "wchs", "wchc", "wchp", "mntr", "hash", "clid"});

}  // namespace

void RequestReader::receive(Connection& connection, ByteView bytes) {
  Connection::Receiving& receiving = connection.receiving;
  stats_.bytes_received += bytes.size();
  if (receiving.is_closed || connection.phase == Phase::closing || connection.phase == Phase::admin) {
    return;
  }
  connection.input.tidy();
  append(connection, bytes);
  flow_.recount(connection);
  receiving.received = clock_.now();
  if (config_.throttled_op_wait_ms > 0 || config_.drops_late_requests) {
    // When the list is full its last element is overwritten, so a request may seem younger than it is, never older.
    if (receiving.arrivals.size() < arrivals_max) {
      receiving.arrivals.push_back({});
    }
    receiving.arrivals.back() = {.end = receiving.consumed + connection.input.size(), .at = clock_.now()};
  }
  if (connection.is_serving() && has_whole_frame(connection.input.view(), config_)) {
    table_.keep_alive(connection);
  }
  table_.make_ready(connection);
}

void RequestReader::append(Connection& connection, ByteView bytes) const {
  if (connection.keeper_framing) [[unlikely]] {
    connection.keeper_framing->narrow(bytes, connection.input.bytes());
    return;
  }
  connection.input.bytes().append(bytes);
  if (connection.phase == Phase::handshake && config_.keeper_extensions &&
      KeeperFraming::is_requested(connection.input.view())) {
    const std::string received(connection.input.view());
    connection.input.clear();
    connection.keeper_framing = std::make_unique<KeeperFraming>();
    connection.keeper_framing->narrow(received, connection.input.bytes());
  }
}

void RequestReader::consume(Connection& connection, std::size_t frame_bytes) {
  if (connection.flow.large_read_bytes > 0) [[unlikely]] {
    flow_.release_oversized(connection);
  }
  connection.output.end_reply();
  ++connection.stats.traffic.packets_received;
  ++stats_.since_reset.traffic.packets_received;
  if (connection.phase == Phase::closing) {
    return;  // ConnectionCloser frees the input.
  }
  if (connection.is_serving() && replies_.sample().is_request_due(frame_bytes)) [[unlikely]] {
    replies_.sample().take_request(connection, connection.input.view().substr(length_bytes, frame_bytes),
                                   static_cast<std::size_t>(stats_.reply_bytes_last), clock_.now());
  }
  Connection::Receiving& receiving = connection.receiving;
  connection.input.consume(length_bytes + frame_bytes);
  receiving.consumed += length_bytes + frame_bytes;
  while (!receiving.arrivals.empty() && receiving.arrivals.front().end <= receiving.consumed) {
    receiving.arrivals.pop_front();
  }
}

bool RequestReader::is_older_than(Connection& connection, std::size_t frame_bytes, std::int64_t limit_ms) const {
  Ring<Connection::Arrival>& arrivals = connection.receiving.arrivals;
  const std::uint64_t end = connection.receiving.consumed + length_bytes + frame_bytes;
  while (arrivals.size() > 1 && arrivals.front().end < end) {
    arrivals.pop_front();
  }
  return !arrivals.empty() && elapsed_us(arrivals.front().at, clock_.now()) > limit_ms * 1000;
}

void RequestReader::answer_first_ping(Connection& connection) {
  const wire::OpcodeInfo* first = connection.is_serving() ? first_request(connection.input.view(), config_) : nullptr;
  if (first != nullptr && first->opcode == wire::Opcode::ping && connection.auth.is_authenticated &&
      !is_answered_ping(connection) && connection.output.size() <= config_.outgoing_bytes_pause) {
    replies_.send_header(connection, {.xid = wire::ping_xid, .zxid = connection.last_zxid});
    consume(connection, static_cast<std::size_t>(wire::Reader(connection.input.view()).read_int()));
  }
}

void RequestReader::answer_waiting_pings(Connection& connection, Zxid zxid) {
  const std::uint64_t begin = connection.receiving.consumed;
  const std::uint64_t end = begin + connection.input.size();
  ByteView rest = connection.input.view().substr(std::max(connection.receiving.pings_answered, begin) - begin);
  // Stop when the output gets large. A further reply could close the connection as a slow reader, which would free the
  // input that `rest` points into.
  while (connection.output.size() <= config_.outgoing_bytes_pause) {
    const std::optional<ByteView> frame = next_frame(rest, config_);
    if (!frame) {
      break;
    }
    if (const auto* info = request_in(*frame, config_); info != nullptr && info->opcode == wire::Opcode::ping) {
      connection.last_zxid = zxid;
      replies_.send_header(connection, {.xid = wire::ping_xid, .zxid = zxid});
    }
  }
  connection.receiving.pings_answered = end - rest.size();
}

std::span<const std::string_view> RequestReader::words() {
  return four_letter_words;
}

bool RequestReader::starts_with_word(const Connection& connection) {
  return std::ranges::count(four_letter_words, connection.input.view().substr(0, word_bytes)) > 0;
}

void RequestReader::read_word(Connection& connection) {
  const ByteView input = connection.input.view();
  const std::size_t argument_bytes = input.starts_with("stmk") && config_.stmk_is_allowed ? trace_mask_bytes : 0;
  if (input.size() < word_bytes + argument_bytes) {
    return;
  }
  words_.push_back({.connection = connection.self, .rest = std::string(input.substr(word_bytes, argument_bytes))});
  input.copy(words_.back().word.data(), word_bytes);
  ++connection.stats.traffic.packets_received;
  ++stats_.since_reset.traffic.packets_received;
  connection.phase = Phase::admin;
  connection.input.release();
  flow_.update_reading(connection);
}

}  // namespace quorate::replica
