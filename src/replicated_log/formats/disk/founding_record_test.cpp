#include "replicated_log/formats/disk/founding_record.hpp"

#include <gtest/gtest.h>

#include "replicated_log/formats/packing.hpp"
#include "support/base/checksum.hpp"

namespace quorate::formats {
namespace {

paxos::Cluster sample_cluster() {
  return paxos::Cluster{.id = {.high = 5, .low = 6},
                        .founders = {{.seat = {.id = NodeId{1}, .incarnation = {1, 2}}, .address = "a:1:2:participant"},
                                     {.seat = {.id = NodeId{254}, .incarnation = {3, 4}}, .address = ""}}};
}

std::vector<paxos::FoundingState> samples() {
  const Blob value = paxos::encode_cluster(sample_cluster());
  return {
      paxos::FoundingState{},
      paxos::FoundingState{
          .enrolled = {{NodeId{1}, {1, 2}}, {NodeId{2}, {UINT64_MAX, 0}}}, .decree = {}, .cluster = {}},
      paxos::FoundingState{
          .enrolled = {{NodeId{1}, {1, 2}}},
          .decree = {.counter = 300,
                     .promised = {.counter = 7, .proposer = NodeId{254}},
                     .accepted = paxos::Proposal{.ballot = {.counter = 6, .proposer = NodeId{1}}, .value = value},
                     .chosen = value},
          .cluster = {}},
      paxos::FoundingState{.enrolled = {},
                           .decree = {},
                           .cluster = {},
                           .restore = {.backup = paxos::Backup{.fingerprint = 7, .source = {.high = 8, .low = 9}},
                                       .candidacies = 300,
                                       .vote = paxos::RestoreVote{{NodeId{2}, {3, 4}}, 5}}},
      paxos::FoundingState{.enrolled = {}, .decree = {}, .cluster = sample_cluster()},
  };
}

TEST(FoundingRecord, says_what_was_written) {
  for (const paxos::FoundingState& state : samples()) {
    std::string bytes;
    encode_founding_record(bytes, state);
    const auto decoded = decode_founding_record(bytes);
    ASSERT_TRUE(decoded) << decoded.error().message;
    EXPECT_EQ(*decoded, state);
  }
}

// L-106: half a promise, or a promise with another bit in it, is none.
TEST(FoundingRecord, any_damage_is_noticed) {
  for (const paxos::FoundingState& state : samples()) {
    std::string bytes;
    encode_founding_record(bytes, state);
    for (std::size_t length = 0; length < bytes.size(); ++length) {
      EXPECT_FALSE(decode_founding_record(ByteView(bytes).substr(0, length)));
    }
    EXPECT_FALSE(decode_founding_record(bytes + '\0'));
    for (std::size_t position = 0; position < bytes.size(); ++position) {
      std::string damaged = bytes;
      damaged[position] = static_cast<char>(damaged[position] ^ 1);
      EXPECT_FALSE(decode_founding_record(damaged)) << position;
    }
  }
}

TEST(FoundingRecord, a_newer_version_is_unsupported) {
  std::string bytes;
  encode_founding_record(bytes, samples().back());
  bytes[8] = 3;
  EXPECT_EQ(decode_founding_record(bytes).error().code, ErrorCode::corrupt) << "a flipped bit is no version";
  bytes.resize(bytes.size() - 8);
  Packer(bytes).write_fixed64(checksum(bytes));
  const auto decoded = decode_founding_record(bytes);
  ASSERT_FALSE(decoded);
  EXPECT_EQ(decoded.error().code, ErrorCode::unsupported);
}

}  // namespace
}  // namespace quorate::formats
