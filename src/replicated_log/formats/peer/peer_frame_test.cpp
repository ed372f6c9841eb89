#include "replicated_log/formats/peer/peer_frame.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/testing/sample_bytes.hpp"
#include "support/base/checksum.hpp"

namespace quorate::formats {
namespace {

constexpr std::uint64_t connection = 77;

void add_frame(std::string& out, FrameCounter& counter, FrameType type, ByteView payload) {
  const std::size_t begun = begin_frame(out);
  out.append(payload);
  finish_frame(out, begun, type, counter);
}

std::string frame_of(FrameType type, ByteView payload, FrameCounter counter = {.connection = connection}) {
  std::string out;
  add_frame(out, counter, type, payload);
  return out;
}

// Returns the header of a first frame that announces `payload_bytes`, with a matching check of that length.
std::string header_of(FrameType type, std::size_t payload_bytes) {
  std::string header = frame_of(FrameType::ping, "");
  const auto length = static_cast<std::uint32_t>(payload_bytes);
  put_little(header.data() + 8, length);
  put_little(header.data() + 12, static_cast<std::uint32_t>(type) | (((length % 0xFF'FFFFU) + 1) << 8));
  return header;
}

void feed(FrameReader& reader, ByteView bytes) {
  const std::span<char> room = reader.room(bytes.size());
  std::ranges::copy(bytes, room.begin());
  reader.received(bytes.size());
}

Result<std::optional<Frame>> read_once(ByteView bytes, Lane lane = Lane::bulk) {
  FrameReader reader(lane, connection);
  feed(reader, bytes);
  return reader.next();
}

TEST(peer_frame, looks_like_this_for_ever) {
  const std::string bytes = frame_of(FrameType::receiver_line, "a:1:2");
  EXPECT_EQ(testing::hex(bytes),
            "cd654a1e95d788d0"
            "05000000"
            "05060000"
            "0100000000000000"
            "613a313a32");
  EXPECT_EQ(read_once(bytes, Lane::control).value()->payload.view(), "a:1:2");
}

// F-109: otherwise the receiver would take later frames for the rest of this one, while the link seems to be alive.
TEST(peer_frame, with_a_damaged_length_is_refused_at_its_header) {
  for (const std::size_t payload_bytes : {0U, 1U, 255U, 70'000U}) {
    const std::string bytes = frame_of(FrameType::stream_writes, std::string(payload_bytes, 'x'));
    ASSERT_TRUE(read_once(bytes).value()) << payload_bytes;
    for (std::size_t at = 8; at < 12; ++at) {
      for (int flipped = 1; flipped < 256; ++flipped) {
        std::string header = bytes.substr(0, frame_header_bytes);
        header[at] = static_cast<char>(header[at] ^ flipped);
        EXPECT_FALSE(read_once(header)) << payload_bytes << " bytes, damaged at offset " << at;
      }
    }
  }
}

TEST(peer_frame, arrives_whole_however_it_was_cut) {
  std::string bytes;
  FrameCounter counter{.connection = connection};
  const std::vector<std::string> payloads = {"", "x", std::string(3000, 'y'), std::string(200'000, 'z'), "last"};
  for (const std::string& payload : payloads) {
    add_frame(bytes, counter, FrameType::stream_writes, payload);
  }
  for (const std::size_t piece : {std::size_t{1}, std::size_t{23}, std::size_t{1000}, bytes.size()}) {
    FrameReader reader(Lane::bulk, connection);
    std::vector<std::string> got;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
      feed(reader, ByteView(bytes).substr(at, piece));
      for (auto frame = reader.next(); frame.value(); frame = reader.next()) {
        EXPECT_EQ((*frame)->type, FrameType::stream_writes);
        got.emplace_back((*frame)->payload.view());
      }
    }
    EXPECT_EQ(got, payloads) << "in pieces of " << piece;
  }
}

// whatever byte a network changes, the frame does not count.
TEST(peer_frame, does_not_believe_a_changed_byte) {
  const std::string bytes = frame_of(FrameType::stream_writes, "payload");
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::string changed = bytes;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    const auto frame = read_once(changed);
    EXPECT_FALSE(frame && *frame) << at;
  }
}

// a gap, a repetition, or a frame of another connection.
TEST(peer_frame, is_taken_in_its_turn_and_on_its_connection_only) {
  FrameReader reader(Lane::bulk, connection);
  const std::string first = frame_of(FrameType::stream_writes, "a");
  feed(reader, first);
  ASSERT_TRUE(reader.next().value());
  feed(reader, first);
  EXPECT_FALSE(reader.next()) << "a repetition";
  EXPECT_FALSE(read_once(frame_of(FrameType::stream_writes, "a", {.connection = connection, .next = 2}))) << "a gap";
  EXPECT_FALSE(read_once(frame_of(FrameType::stream_writes, "a", {.connection = connection + 1}))) << "another one's";
}

// what belongs to another lane does not get in by this one.
TEST(peer_frame, keeps_to_its_lane) {
  EXPECT_TRUE(read_once(frame_of(FrameType::heartbeat, "a"), Lane::control));
  EXPECT_FALSE(read_once(frame_of(FrameType::heartbeat, "a"), Lane::bulk));
  EXPECT_FALSE(read_once(frame_of(FrameType::stream_writes, "a"), Lane::control));
  EXPECT_FALSE(read_once(frame_of(FrameType::heartbeat, "a"), Lane::founding));
  EXPECT_FALSE(read_once(frame_of(FrameType::founding, "a"), Lane::control));
  for (const Lane lane : {Lane::founding, Lane::control, Lane::bulk}) {
    EXPECT_TRUE(read_once(frame_of(FrameType::ping, ""), lane)) << name_of(lane);
  }
}

// S-103: a length is bounded by its type, and takes no memory before the bytes have come.
TEST(peer_frame, does_not_take_memory_for_a_promise) {
  FrameReader reader(Lane::bulk, connection);
  feed(reader, header_of(FrameType::stream_writes, frame_payload_bytes_max));
  EXPECT_FALSE(reader.next().value());
  EXPECT_LT(reader.room(4096).size(), 100'000U);

  EXPECT_FALSE(read_once(header_of(FrameType::stream_writes, frame_payload_bytes_max + 1))) << "longer than any";
  EXPECT_TRUE(read_once(header_of(FrameType::heartbeat, 256), Lane::control));
  EXPECT_FALSE(read_once(header_of(FrameType::heartbeat, 257), Lane::control)) << "longer than its type can be";
}

TEST(peer_frame, of_an_unknown_type_is_refused_at_its_header) {
  for (const unsigned type : {0U, 6U, 255U}) {
    EXPECT_FALSE(read_once(header_of(static_cast<FrameType>(type), 0))) << type;
  }
}

TEST(peer_frame, without_a_check_of_its_length_is_refused) {
  std::string header = header_of(FrameType::stream_writes, 5);
  ASSERT_TRUE(read_once(header));
  header.replace(13, 3, 3, '\0');
  EXPECT_FALSE(read_once(header));
}

}  // namespace
}  // namespace quorate::formats
