#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/prng.hpp"
#include "base/ring.hpp"
#include "replica/common/client_names.hpp"
#include "replica/front/connections/connection.hpp"
#include "replica/front/connections/sampling_gap.hpp"

namespace quorate::replica {

struct TrafficEvent {
  // `output` is a watch event, or a large reply, whose request is counted apart from it.
  enum class Kind : std::uint8_t { read, write, output, new_session, resumed_session };

  MonoTime at{};
  Kind kind = Kind::read;
  std::uint32_t weight = 0;  // How many such events it stands for.
  std::uint32_t request_bytes = 0;
  std::uint32_t reply_bytes = 0;
  std::string_view operation = {};  // Static text, such as "getData".
  SessionId session{};
  ClientNames client = {};
  std::string path = {};  // Empty if the operation has none. A multi counts for its first path.
};

// A random sample of a front's recent requests, replies, watch events and handshakes (S-227). Nothing of an auth or
// SASL request is ever kept.
//
// What is rare and costly is sampled apart from the small requests, so that a flood of those cannot hide it. A small
// reply counts with its request, if that was sampled.
class TrafficSample {
 public:
  static constexpr std::int64_t window_ms = 10'000;
  static constexpr std::uint32_t samples_a_second = 128;      // Of small requests,
  static constexpr std::uint32_t rare_samples_a_second = 32;  // and of each other kind.
  static constexpr std::size_t samples_max = 6144;
  static constexpr std::size_t path_bytes_max = 256;
  static constexpr std::size_t large_bytes = 4096;

  // Counts a request of `bytes`. If it returns true, pass the request to take_request().
  [[nodiscard]] bool is_request_due(std::size_t bytes) {
    if (bytes >= large_bytes) [[unlikely]] {
      return large_requests_.is_due();
    }
    return small_requests_.is_due();
  }
  // `frame` is without its length. Only reads and writes of znodes are kept. Unless the request is among the
  // connection's unanswered ones, it has just got a reply of `reply_bytes`.
  void take_request(Connection& connection, ByteView frame, std::size_t reply_bytes, MonoTime now);

  // Whether take_reply() must see a reply or watch event of `bytes`.
  [[nodiscard]] static bool wants_reply(const Connection& connection, std::size_t bytes) {
    return bytes >= large_bytes || !connection.sampled.unanswered.empty();
  }
  // In these two, `frame` includes its length.
  void take_reply(Connection& connection, ByteView frame, MonoTime now);
  void count_watch_event(const Connection& connection, ByteView frame, MonoTime now) {
    if (watch_events_.is_due()) [[unlikely]] {
      take_watch_event(connection, frame, now);
    }
  }

  // The connection has got its session.
  void count_handshake(Connection& connection, bool is_new, MonoTime now);
  // Its identities have changed. They count for its handshake too, which came before any login.
  void note_login(const Connection& connection);

  // About once a second: adapts the gaps, and forgets what has left the window.
  void tick(MonoTime now);

  [[nodiscard]] const Ring<TrafficEvent>& samples() const { return samples_; }  // Oldest first.

 private:
  void take_watch_event(const Connection& connection, ByteView frame, MonoTime now);
  // Adds the connection's names, and returns the sample's number, which is never 0.
  std::uint64_t keep(const Connection& connection, TrafficEvent event);
  // Null if it has been forgotten.
  [[nodiscard]] TrafficEvent* find(std::uint64_t number);

  SamplingGap small_requests_{samples_a_second};
  SamplingGap large_requests_{rare_samples_a_second};
  SamplingGap large_replies_{rare_samples_a_second};
  SamplingGap huge_replies_{rare_samples_a_second};
  SamplingGap watch_events_{rare_samples_a_second};
  SamplingGap handshakes_{rare_samples_a_second};
  Prng prng_{1};  // Its own, so that sampling changes no decision of the front.
  Ring<TrafficEvent> samples_;
  std::uint64_t latest_number_ = 0;
  MonoTime ticked_{};
};

}  // namespace quorate::replica
