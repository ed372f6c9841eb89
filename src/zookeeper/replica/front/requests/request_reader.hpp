#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/replica/front/connections/reply_writer.hpp"

namespace quorate::replica {

// Manages the connections' input buffers. It appends received bytes, tracks how long each request has waited, and
// removes executed requests. It also handles four-letter words and pings, which may bypass the request order.
//
// A request stays in the input until it is executed, and each ping is answered exactly once. The arrival of a complete
// request keeps the session alive, even if the request has to wait. A partial request does not (protocol 8.2).
class RequestReader {
 public:
  RequestReader(const FrontConfig& config, FrontStats& stats, const FrontClock& clock, ConnectionTable& table,
                FlowControl& flow, ReplyWriter& replies)
      : config_(config), stats_(stats), clock_(clock), table_(table), flow_(flow), replies_(replies) {}

  // Appends `bytes` and makes the connection ready. Views into its input become invalid.
  void receive(Connection& connection, ByteView bytes);
  // Removes the first frame once it has been executed. `frame_bytes` excludes the length prefix.
  void consume(Connection& connection, std::size_t frame_bytes);
  // Whether the first frame arrived more than `limit_ms` ago. Arrival times are tracked only if a setting limits how
  // long requests may wait.
  [[nodiscard]] bool is_older_than(Connection& connection, std::size_t frame_bytes, std::int64_t limit_ms) const;

  // Answers the first request if it is a ping. The reply repeats the zxid that the client already has.
  void answer_first_ping(Connection& connection);
  // Answers all pings in the input with `zxid`, ahead of the other requests. The pings stay in the input, and the
  // caller later skips them with is_answered_ping().
  void answer_waiting_pings(Connection& connection, Zxid zxid);
  [[nodiscard]] static bool is_answered_ping(const Connection& connection) {
    return connection.receiving.consumed < connection.receiving.pings_answered;
  }

  [[nodiscard]] static std::span<const std::string_view> words();
  [[nodiscard]] static bool starts_with_word(const Connection& connection);
  // Queues the four-letter word at the start of the input for take_words(). Does nothing until the word's argument has
  // arrived.
  void read_word(Connection& connection);
  [[nodiscard]] std::vector<FourLetterWord> take_words() { return std::exchange(words_, {}); }

 private:
  void append(Connection& connection, ByteView bytes) const;

  const FrontConfig& config_;
  FrontStats& stats_;
  const FrontClock& clock_;
  ConnectionTable& table_;
  FlowControl& flow_;
  ReplyWriter& replies_;
  std::vector<FourLetterWord> words_;
};

}  // namespace quorate::replica
