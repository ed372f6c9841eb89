#pragma once

// After the handshake (peer_hello.hpp), servers exchange frames. Each frame has a length, a type, a sequence number and
// a checksum. docs/internals/formats/peer.md specifies the format. peer_payload.hpp and founding_payload.hpp
// encode the payloads.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "replicated_log/formats/peer/peer_hello.hpp"
#include "support/base/bytes.hpp"
#include "support/base/limits.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// These numbers must never change. The alternatives of raft::Message start at 16 and continue at 48, and the other
// alternatives of PeerMessage at 32.
enum class FrameType : std::uint8_t {
  ping = 1,            // A liveness probe that either side may send. It has no payload.
  pong = 2,            // The answer to a ping. It has no payload.
  listed_servers = 3,  // See listed_payload.hpp.
  status = 4,          // A status report for the console. See zookeeper/admin/cluster/report_codec.hpp.
  receiver_line = 5,   // The value of the server line that the sender's configuration file has for the receiver.
  founding = 8,
  vote_request = 16,
  vote_reply = 17,
  append_request = 18,
  append_reply = 19,
  heartbeat = 20,
  heartbeat_reply = 21,
  snapshot_chunk = 22,
  snapshot_reply = 23,
  timeout_now = 24,
  read_request = 25,
  read_reply = 26,
  log_report = 27,
  repair_request = 28,
  repair_entries = 29,
  repair_chunk = 30,
  leader_flushed = 31,
  stream_writes = 32,
  stream_expected = 33,
  application = 34,
  state_digest = 35,
  clock_reading = 36,
  standing = 37,
  voter_flushed = 48,
  commit_mark = 49,
  term_query = 50,
  term_answer = 51,
};

struct FrameRule {
  FrameType type{};
  Lane lane{};  // The only lane that may carry this type. Pings and pongs may use any lane.
  std::size_t payload_bytes_max = 0;
};
// Returns nullptr for an unknown type.
[[nodiscard]] const FrameRule* find_frame_rule(FrameType type);

inline constexpr std::size_t frame_header_bytes = 24;
// The largest payload holds a full batch of entries or commands, a header for each of them, and a few integer fields.
inline constexpr std::size_t frame_payload_bytes_max = limits::batch_bytes_max + (1U << 20) + 256;
static_assert(frame_payload_bytes_max < (std::size_t{1} << 31));

inline constexpr std::size_t status_bytes_max = 256U << 10;

// Numbers the frames in one direction of one connection.
struct FrameCounter {
  std::uint64_t connection = 0;  // The Hello::connection that the dialing server sent.
  std::uint64_t next = 1;        // The number of the next frame.
};

// Appends a frame whose payload the caller writes between the two calls.
[[nodiscard]] std::size_t begin_frame(std::string& out);
void finish_frame(std::string& out, std::size_t begun, FrameType type, FrameCounter& counter);
// Appends a frame without a payload.
void encode_empty_frame(std::string& out, FrameType type, FrameCounter& counter);

struct Frame {
  FrameType type{};
  Blob payload;
};

// Reassembles a connection's bytes into frames. The buffer grows only with the bytes actually received, regardless of
// what a length field claims (S-103).
class FrameReader {
 public:
  FrameReader(Lane lane, std::uint64_t connection) : lane_(lane), counter_{.connection = connection} {}

  // room() returns a buffer of at least `bytes_min` bytes to read into. Pass the number of bytes read to received().
  [[nodiscard]] std::span<char> room(std::size_t bytes_min);
  void received(std::size_t bytes);
  // Returns the next frame, or nothing if it is incomplete. After an error (corrupt), close the connection.
  Result<std::optional<Frame>> next();

  // Returns whether bytes have arrived that next() has not handed out.
  [[nodiscard]] bool has_bytes() const { return begin_ != end_; }

 private:
  [[nodiscard]] ByteView waiting() const { return ByteView(buffer_).substr(begin_, end_ - begin_); }
  [[nodiscard]] Blob take_payload(std::size_t bytes);

  Lane lane_;
  FrameCounter counter_;
  std::string buffer_;  // The unconsumed bytes are at [begin_, end_).
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace quorate::formats
