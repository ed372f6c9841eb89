#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/prng.hpp"
#include "support/base/ring.hpp"
#include "zookeeper/replica/common/client_names.hpp"
#include "zookeeper/replica/front/connections/connection.hpp"
#include "zookeeper/replica/front/connections/sampling_gap.hpp"

namespace quorate::replica {

struct TrafficEvent {
  // `output` is a watch event or a large reply. A large reply is sampled separately from its request.
  enum class Kind : std::uint8_t { read, write, output, new_session, resumed_session };

  MonoTime at{};
  Kind kind = Kind::read;
  std::uint32_t weight = 0;  // The number of events that this sample represents.
  std::uint32_t request_bytes = 0;
  std::uint32_t reply_bytes = 0;
  std::string_view operation = {};  // Static text, such as "getData".
  SessionId session{};
  ClientNames client = {};
  std::string path = {};  // The znode path, or empty if there is none. For a multi, the first operation's path.
};

// A random sample of a front's recent requests, replies, watch events and handshakes (S-227). Nothing of an auth or
// SASL request is ever kept.
//
// Rare and expensive events are sampled separately, so that a flood of small requests cannot hide them. A small reply
// is recorded with its request, if that was sampled.
class TrafficSample {
 public:
  static constexpr std::int64_t window_ms = 10'000;
  static constexpr std::uint32_t samples_a_second = 128;      // The rate for small requests.
  static constexpr std::uint32_t rare_samples_a_second = 32;  // The rate for each other kind of event.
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
  // Samples a request, if it reads or writes znodes. `frame` excludes the length prefix. `reply_bytes` is the size of
  // its reply, and is ignored if the request is still unanswered.
  void take_request(Connection& connection, ByteView frame, std::size_t reply_bytes, MonoTime now);

  // Whether take_reply() must see a reply or watch event of `bytes`.
  [[nodiscard]] static bool wants_reply(const Connection& connection, std::size_t bytes) {
    return bytes >= large_bytes || !connection.sampled.unanswered.empty();
  }
  // In the next two functions, `frame` includes the length prefix.
  void take_reply(Connection& connection, ByteView frame, MonoTime now);
  void count_watch_event(const Connection& connection, ByteView frame, MonoTime now) {
    if (watch_events_.is_due()) [[unlikely]] {
      take_watch_event(connection, frame, now);
    }
  }

  // Call when the connection's session has been created or resumed.
  void count_handshake(Connection& connection, bool is_new, MonoTime now);
  // Call when the connection's identities have changed. The handshake was sampled before the client logged in, so this
  // adds the identities to that sample.
  void note_login(const Connection& connection);

  // Counts a read that has no connection, such as one over HTTP. `operation` is static text. If the read is sampled,
  // the result is a number for note_reply(), and otherwise 0. A sample that is only used in this way needs no tick().
  std::uint64_t count_read(tree::CredentialsView client, std::string_view operation, std::string_view path,
                           MonoTime now);
  void note_reply(std::uint64_t number, std::size_t bytes);
  // Call about once a second. Adapts the sampling rates, and drops the samples older than window_ms.
  void tick(MonoTime now);

  [[nodiscard]] const Ring<TrafficEvent>& samples() const { return samples_; }  // Oldest first.

 private:
  void take_watch_event(const Connection& connection, ByteView frame, MonoTime now);
  // Stores the event with the client's session and names. Returns the sample's number, which is never 0.
  std::uint64_t keep(const Connection& connection, TrafficEvent event);
  std::uint64_t keep(TrafficEvent event);
  // Returns null if the sample has been dropped.
  [[nodiscard]] TrafficEvent* find(std::uint64_t number);

  SamplingGap small_requests_{samples_a_second};
  SamplingGap large_requests_{rare_samples_a_second};
  SamplingGap large_replies_{rare_samples_a_second};
  SamplingGap huge_replies_{rare_samples_a_second};
  SamplingGap watch_events_{rare_samples_a_second};
  SamplingGap handshakes_{rare_samples_a_second};
  Prng prng_{1};  // A separate generator, so that sampling does not affect the front's behaviour.
  Ring<TrafficEvent> samples_;
  std::uint64_t latest_number_ = 0;
  MonoTime ticked_{};
};

}  // namespace quorate::replica
