#include "zookeeper/replica/front/connections/loop_shares.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "zookeeper/replica/front/connections/frames.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t costly_slice_bytes = 64U << 10;
constexpr std::size_t costly_bytes_a_round = 256U << 10;
constexpr std::size_t handshakes_a_round = 64;
constexpr std::size_t new_sessions_a_round_min = 4;  // Guaranteed even during a storm of resuming sessions.
constexpr std::int64_t hold_us_max = 4000;
// After doing expensive work, a connection must wait this long before its writes get priority again.
constexpr std::int64_t ordinary_after_ms = 1000;

}  // namespace

void LoopShares::begin_round() {
  spent_ = {};
  update_hold();
}

void LoopShares::update_hold() {
  const MonoTime now = clock_.now();
  if (const Connection* writer = writer_ ? table_.find(*writer_) : nullptr;
      writer == nullptr || writer->writes.unanswered.empty()) {
    writer_.reset();
  }
  if (!held_since_) {
    held_since_ = writer_ && !lines_[costly].empty() && now >= next_hold_ ? std::optional(now) : std::nullopt;
  } else if (const std::int64_t held_us = elapsed_us(*held_since_, now); !writer_ || held_us >= hold_us_max) {
    next_hold_ = after_us(now, held_us);
    held_since_.reset();
  }
}

MonoTime LoopShares::hold_end(MonoTime latest) const {
  return held_since_ ? std::min(latest, after_us(*held_since_, hold_us_max)) : latest;
}

bool LoopShares::put_in_line(Connection& connection) {
  Line line = costly;
  if (connection.phase == Phase::handshake) {
    ByteView input = connection.input.view();
    const std::optional<ByteView> frame = next_frame(input, config_);
    const std::optional<wire::ConnectRequest> wanted = frame ? wire::decode_connect(*frame) : std::nullopt;
    if (!wanted) {
      return false;  // The input is a four-letter word, malformed, or incomplete.
    }
    line = wanted->session == SessionId{} ? new_sessions : resuming;
  }
  if (!std::exchange(connection.share.is_in_line, true)) {
    lines_[line].push_back(connection.self);
  }
  return true;
}

bool LoopShares::has_budget(std::size_t line) const {
  if (line == costly) {
    return !held_since_ && spent_[costly] < costly_bytes_a_round;
  }
  return spent_[resuming] + spent_[new_sessions] < handshakes_a_round ||
         (line == new_sessions && spent_[new_sessions] < new_sessions_a_round_min);
}

Connection* LoopShares::next() {
  if (writer_ && !held_since_ && spent_[costly] == 0) {
    update_hold();  // A write that arrived during this round may require pausing the expensive work.
  }
  for (std::size_t line = 0; line < lines; ++line) {
    while (!lines_[line].empty() && has_budget(line)) {
      if (Connection* connection = table_.find(lines_[line].pop_front())) {
        connection->share.is_in_line = false;
        ++spent_[line];
        return connection;
      }
    }
  }
  return nullptr;
}

// A cost of 0 means that no request ran, for example because the output was full. In that case the connection keeps its
// classification as expensive or not.
void LoopShares::charge(Connection& connection, std::size_t cost_bytes) {
  if (cost_bytes > 0) {
    connection.share.is_costly = cost_bytes >= costly_slice_bytes;
    spent_[costly] += connection.share.is_costly ? cost_bytes : 0;
  }
  if (connection.share.is_costly) {
    connection.share.ordinary_from = after_ms(clock_.now(), ordinary_after_ms);
  } else if (!connection.writes.unanswered.empty() && clock_.now() >= connection.share.ordinary_from) {
    writer_ = connection.self;
  }
}

bool LoopShares::has_waiting() const {
  return !lines_[resuming].empty() || !lines_[new_sessions].empty() || (!lines_[costly].empty() && !held_since_);
}

}  // namespace quorate::replica
