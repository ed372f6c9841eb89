#pragma once

// What goes over a link between servers once they have met (peer_hello.hpp): frames, each with its length, type, number
// and checksum. docs/internals/formats/peer.md has the bytes; peer_payload.hpp and founding_payload.hpp have
// the contents.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"
#include "formats/peer/peer_hello.hpp"

namespace quorate::formats {

// The numbers are final. 16 and up stand for the alternatives of raft::Message, 32 and up for those of PeerMessage.
enum class FrameType : std::uint8_t {
  ping = 1,            // Either side's question whether the other one lives; empty.
  pong = 2,            // Its answer; empty.
  listed_servers = 3,  // listed_payload.hpp.
  status = 4,          // For the console; admin/cluster/report_codec.hpp has the contents.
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
};

struct FrameRule {
  FrameType type{};
  Lane lane{};  // The only one that it may come on; pings come on each.
  std::size_t payload_bytes_max = 0;
  std::uint16_t version_min = 0;  // A peer that speaks an older version would close the link on it.
};
// nullptr: no such type.
[[nodiscard]] const FrameRule* find_frame_rule(FrameType type);

inline constexpr std::size_t frame_header_bytes = 24;
// The largest payload: as many entries or commands as make a batch, each with a header of its own, and a few numbers.
inline constexpr std::size_t frame_payload_bytes_max = limits::batch_bytes_max + (1U << 20) + 256;
static_assert(frame_payload_bytes_max < (std::size_t{1} << 31));

// The first version of the peer protocol that has the status frame. An older server would close the link on it.
inline constexpr std::uint16_t status_frame_version = 3;
inline constexpr std::size_t status_bytes_max = 256U << 10;
// The first version that has the clock reading.
inline constexpr std::uint16_t clock_reading_version = 4;
// The first version in which servers repair each other's logs.
inline constexpr std::uint16_t repair_version = 5;
// The first version in which a leader announces its flushes.
inline constexpr std::uint16_t early_commit_version = 5;
// The first version that has the loss note among the bootstrap messages.
inline constexpr std::uint16_t loss_note_version = 6;

// One direction of one connection.
struct FrameCounter {
  std::uint64_t connection = 0;  // Hello::connection, of the side that connected.
  std::uint64_t next = 1;        // The number of the next frame.
};

// Appends a frame whose payload the caller writes between the two calls.
[[nodiscard]] std::size_t begin_frame(std::string& out);
void finish_frame(std::string& out, std::size_t begun, FrameType type, FrameCounter& counter);
// For those whose type says it all.
void encode_empty_frame(std::string& out, FrameType type, FrameCounter& counter);

struct Frame {
  FrameType type{};
  Blob payload;
};

// Puts what a connection delivers together into frames. Memory grows with what was received, not with what a length
// claims (S-103).
class FrameReader {
 public:
  FrameReader(Lane lane, std::uint64_t connection) : lane_(lane), counter_{.connection = connection} {}

  // Where the next bytes may be put, at least `bytes_min` of room; then how many came.
  [[nodiscard]] std::span<char> room(std::size_t bytes_min);
  void received(std::size_t bytes);
  // The next whole frame; nullopt: more has to come. Errors: corrupt, the connection has to be closed.
  Result<std::optional<Frame>> next();

  // Returns whether bytes have arrived that next() has not handed out.
  [[nodiscard]] bool has_bytes() const { return begin_ != end_; }

 private:
  [[nodiscard]] ByteView waiting() const { return ByteView(buffer_).substr(begin_, end_ - begin_); }
  [[nodiscard]] Blob take_payload(std::size_t bytes);

  Lane lane_;
  FrameCounter counter_;
  std::string buffer_;  // What came and was not taken stands from begin_ to end_.
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
};

}  // namespace quorate::formats
