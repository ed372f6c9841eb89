#include "replicated_log/formats/peer/peer_payload.hpp"

#include <gtest/gtest.h>
#include <set>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/batch.hpp"
#include "replicated_log/formats/peer/founding_payload.hpp"
#include "replicated_log/formats/testing/peer_messages.hpp"

namespace quorate::formats {
namespace {

// The one frame of these bytes.
Frame frame_in(const std::string& bytes, Lane lane) {
  FrameReader reader(lane, 0);
  std::ranges::copy(bytes, reader.room(bytes.size()).begin());
  reader.received(bytes.size());
  Result<std::optional<Frame>> frame = reader.next();
  EXPECT_TRUE(frame && *frame) << (frame ? "incomplete" : frame.error().message);
  return frame && *frame ? **frame : Frame{};
}

Frame sent(const PeerMessage& message) {
  EncodedEntries entries;
  FrameCounter counter;
  std::string bytes;
  encode_peer_message(bytes, message, counter, entries);
  return frame_in(bytes, find_frame_rule(frame_type_of(message))->lane);
}

Frame sent(const paxos::FoundingMessage& message) {
  FrameCounter counter;
  std::string bytes;
  encode_founding_message(bytes, message, counter);
  return frame_in(bytes, Lane::founding);
}

TEST(peer_payload, brings_every_message_back_as_it_was_sent) {
  std::set<FrameType> seen;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    testing::MessageMaker maker(seed);
    for (const PeerMessage& message : maker.members()) {
      const Frame frame = sent(message);
      const Result<PeerMessage> back = decode_peer_message(frame);
      ASSERT_TRUE(back) << back.error().message;
      EXPECT_TRUE(*back == message) << "seed " << seed << ", type " << static_cast<int>(frame.type);
      seen.insert(frame.type);
    }
    for (const paxos::FoundingMessage& message : maker.founders()) {
      const Result<paxos::FoundingMessage> back = decode_founding_message(sent(message));
      ASSERT_TRUE(back) << back.error().message;
      EXPECT_TRUE(*back == message) << "seed " << seed << ", alternative " << message.content.index();
    }
  }
  EXPECT_EQ(seen.size(), std::variant_size_v<raft::Message> + std::variant_size_v<PeerMessage> - 1);
}

// An append that ends at a batch's border is one with fewer entries: that is what the frame's checksum is for.
TEST(peer_payload, refuses_what_is_cut_short_or_goes_on) {
  testing::MessageMaker maker(5);
  for (const PeerMessage& message : maker.members()) {
    const Frame frame = sent(message);
    if (frame.type == FrameType::application) {
      continue;  // Only the application knows where its bytes end.
    }
    for (std::size_t length = 0; length < frame.payload.size(); ++length) {
      const Result<PeerMessage> part =
          decode_peer_message({.type = frame.type, .payload = frame.payload.slice(0, length)});
      EXPECT_TRUE(!part || frame.type == FrameType::append_request || frame.type == FrameType::repair_entries)
          << static_cast<int>(frame.type) << " at " << length;
      EXPECT_FALSE(part && *part == message);
    }
    const Blob longer = Blob::adopt(std::string(frame.payload.view()) + '\0');
    EXPECT_FALSE(decode_peer_message({.type = frame.type, .payload = longer})) << static_cast<int>(frame.type);
  }
  for (const paxos::FoundingMessage& message : maker.founders()) {
    const Frame frame = sent(message);
    for (std::size_t length = 0; length < frame.payload.size(); ++length) {
      EXPECT_FALSE(decode_founding_message({.type = frame.type, .payload = frame.payload.slice(0, length)})) << length;
    }
    const Blob longer = Blob::adopt(std::string(frame.payload.view()) + '\0');
    EXPECT_FALSE(decode_founding_message({.type = frame.type, .payload = longer}));
  }
}

// S-301
TEST(peer_payload, refuses_what_no_server_can_mean) {
  const StreamId stream{.server = NodeId{1}, .incarnation = 2, .start = 3};
  const Blob command = Blob::copy("c");
  const std::vector<std::pair<const char*, PeerMessage>> impossible = {
      {"a campaign without a term", raft::Message(raft::VoteRequest{})},
      {"an index without a term",
       raft::Message(raft::VoteRequest{.term = Term{1}, .last = {.term = Term{}, .index = Index{1}}})},
      {"a term without an index",
       raft::Message(
           raft::AppendRequest{.term = Term{1}, .previous = {.term = Term{1}, .index = Index{}}, .entries = {}})},
      {"a leader without a term", raft::Message(raft::Heartbeat{})},
      {"a snapshot of no leader", raft::Message(raft::SnapshotReply{.term = Term{1}, .id = {}})},
      {"writes for no term", StreamWrites{.term = Term{}, .stream = stream, .first = 1, .commands = {command}}},
      {"no writes", StreamWrites{.term = Term{1}, .stream = stream, .first = 1, .commands = {}}},
      {"writes before the first", StreamWrites{.term = Term{1}, .stream = stream, .commands = {command}}},
      {"a stream of no start",
       StreamExpected{.term = Term{1}, .stream = {.server = NodeId{1}, .incarnation = 2, .start = 0}, .number = 1}},
      {"a number before the first", StreamExpected{.term = Term{1}, .stream = stream, .number = 0}},
      {"the state behind no entry", StateDigest{.index = Index{}, .digest = 1}},
  };
  for (const auto& [what, message] : impossible) {
    EXPECT_FALSE(decode_peer_message(sent(message))) << what;
  }
  const paxos::Seat seat{.id = NodeId{2}, .incarnation = {.high = 1, .low = 1}};
  EXPECT_FALSE(decode_founding_message(sent({.sender = {}, .content = paxos::Answer{.enrolled = {seat, seat}}})));
  EXPECT_FALSE(
      decode_founding_message(sent({.sender = {}, .content = paxos::Answer{.listed = {NodeId{2}, NodeId{1}}}})));
}

TEST(peer_payload, knows_flags_and_servers_from_other_bytes) {
  const Frame vote = sent(raft::Message(raft::TimeoutNow{.term = Term{1}}));
  EXPECT_TRUE(decode_peer_message(vote));
  std::string expected(sent(StreamExpected{.term = Term{1}, .stream = {NodeId{1}, 2, 3}, .number = 1}).payload.view());
  expected[1] = '\xFF';
  EXPECT_FALSE(decode_peer_message({.type = FrameType::stream_expected, .payload = Blob::copy(expected)}));
  std::string refused(sent(raft::Message(raft::ReadReply{.term = Term{1}})).payload.view());
  refused.back() = 2;
  EXPECT_FALSE(decode_peer_message({.type = FrameType::read_reply, .payload = Blob::copy(refused)}));
}

TEST(peer_payload, holds_entries_as_slices_of_what_was_received) {
  raft::AppendRequest request;
  request.term = Term{1};
  request.entries = {{.term = Term{1}, .index = Index{1}, .command = Blob::copy("abc")}};
  const Frame frame = sent(raft::Message(request));
  const Result<PeerMessage> back = decode_peer_message(frame);
  ASSERT_TRUE(back);
  const auto& entries = std::get<raft::AppendRequest>(std::get<raft::Message>(*back)).entries;
  const ByteView payload = frame.payload.view();
  EXPECT_EQ(entries[0].command.view().data(), payload.data() + payload.size() - 3);
}

// Design chapter 8: peers get the very bytes of the log, encoded once for all of them.
TEST(peer_payload, encodes_entries_once_for_all_peers) {
  testing::MessageMaker maker(3);
  raft::AppendRequest request = maker.append();
  ASSERT_GT(request.entries.size(), 2U);
  EncodedEntries encoded;
  const std::string bytes(encoded.encode(request.entries));
  std::string expected;
  for (std::span<const raft::Entry> left = request.entries; !left.empty();) {
    encode_batch(expected, left.first(batch_length(left)));
    left = left.subspan(batch_length(left));
  }
  EXPECT_EQ(bytes, expected);
  EXPECT_EQ(encoded.encode(request.entries.slice(0, request.entries.size())), bytes)
      << "the same ones, by another hand";
  EXPECT_NE(encoded.encode(request.entries.from(1)), bytes);
  EXPECT_NE(encoded.encode(request.entries.slice(0, 1)), bytes);
  EXPECT_EQ(encoded.encode({}), "");
}

}  // namespace
}  // namespace quorate::formats
