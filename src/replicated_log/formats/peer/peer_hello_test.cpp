#include "replicated_log/formats/peer/peer_hello.hpp"

#include <functional>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/testing/sample_bytes.hpp"
#include "support/base/checksum.hpp"

namespace quorate::formats {
namespace {

const PeerIdentity one{.cluster = {.high = 0xC1, .low = 0xC2},
                       .server = NodeId{1},
                       .incarnation = {.high = 0xA1, .low = 0xA2},
                       .start = 3};
// The greeting of every release has to decode, so that its sender can be refused with a reason.
constexpr VersionRange first_release{.lowest = 1, .highest = 1};
const Hello hello{.versions = first_release,
                  .feature_level = 1,
                  .sender = one,
                  .receiver = NodeId{2},
                  .lane = Lane::bulk,
                  .connection = 9};
const HelloAnswer answer{
    .versions = first_release, .feature_level = 1, .sender = one, .verdict = Verdict::foreign_cluster};

std::string encoded(const Hello& value) {
  std::string out;
  encode_hello(out, value);
  return out;
}
std::string encoded(const HelloAnswer& value) {
  std::string out;
  encode_hello_answer(out, value);
  return out;
}

// As its writer would have summed these bytes.
std::string summed(std::string bytes) {
  put_little(bytes.data() + 16, static_cast<std::uint32_t>(bytes.size()));
  put_little(bytes.data() + 8, checksum(ByteView(bytes).substr(16)));
  return bytes;
}

// Every later version has to read it.
TEST(peer_hello, looks_like_this_for_ever) {
  EXPECT_EQ(testing::hex(encoded(hello)),
            "51554f5250454552"  // QUORPEER
            "9b3f99a949f7df9d"  //
            "55000000"
            "01000100"
            "01000000"  //
            "c100000000000000"
            "c200000000000000"
            "01000000"  //
            "a100000000000000"
            "a200000000000000"
            "0300000000000000"
            "02000000"
            "03"
            "0900000000000000");
}

TEST(peer_hello, comes_back_as_it_was_sent_and_says_how_long_it_is) {
  const auto back = decode_hello(encoded(hello) + "what follows");
  ASSERT_TRUE(back && *back);
  EXPECT_EQ((*back)->value, hello);
  EXPECT_EQ((*back)->bytes, encoded(hello).size());
  const auto answered = decode_hello_answer(encoded(answer) + "what follows");
  ASSERT_TRUE(answered && *answered);
  EXPECT_EQ((*answered)->value, answer);
  EXPECT_EQ((*answered)->bytes, encoded(answer).size());
}

TEST(peer_hello, waits_for_what_is_missing) {
  for (std::size_t length = 0; length < encoded(hello).size(); ++length) {
    const auto part = decode_hello(encoded(hello).substr(0, length));
    ASSERT_TRUE(part) << length;
    EXPECT_FALSE(*part) << length;
  }
  for (std::size_t length = 0; length < encoded(answer).size(); ++length) {
    const auto part = decode_hello_answer(encoded(answer).substr(0, length));
    ASSERT_TRUE(part) << length;
    EXPECT_FALSE(*part) << length;
  }
}

// nothing of a greeting counts that is not wholly as it was sent.
TEST(peer_hello, does_not_believe_a_changed_byte) {
  for (const std::string& bytes : {encoded(hello), encoded(answer)}) {
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      std::string changed = bytes;
      changed[at] = static_cast<char>(changed[at] ^ 0x10);
      const auto as_hello = decode_hello(changed);
      const auto as_answer = decode_hello_answer(changed);
      EXPECT_FALSE(as_hello && *as_hello) << at;
      EXPECT_FALSE(as_answer && *as_answer) << at;
    }
  }
}

TEST(peer_hello, knows_at_the_first_byte_that_another_protocol_speaks) {
  EXPECT_FALSE(decode_hello("G"));
  EXPECT_FALSE(decode_hello_answer("QUORPEER"));
  EXPECT_FALSE(decode_hello("QUORHERE"));
}

TEST(peer_hello, bounds_its_length_before_it_waits_for_it) {
  for (const std::uint32_t length : {0U, 84U, 1025U, 0xFFFFFFFFU}) {
    std::string bytes = encoded(hello).substr(0, 20);
    put_little(bytes.data() + 16, length);
    EXPECT_FALSE(decode_hello(bytes)) << length;
  }
}

TEST(peer_hello, carries_the_origin_behind_the_fields_of_the_first_release) {
  Hello extended = hello;
  extended.origin = {.address = 0xB1, .last_index = Index{7}, .is_bound = true, .has_had_leader = true};
  EXPECT_EQ(encoded(extended).substr(20, 65), encoded(hello).substr(20));
  EXPECT_EQ(testing::hex(encoded(extended).substr(85)), "b100000000000000070000000000000005");
  const auto back = decode_hello(encoded(extended));
  ASSERT_TRUE(back && *back);
  EXPECT_EQ((*back)->value, extended);

  HelloAnswer of_a_copy = answer;
  of_a_copy.origin.is_copy = true;
  of_a_copy.origin.birth = 0xB2;
  const auto answered = decode_hello_answer(encoded(of_a_copy));
  ASSERT_TRUE(answered && *answered);
  EXPECT_EQ((*answered)->value, of_a_copy);
}

// Later versions add fields behind these.
TEST(peer_hello, reads_those_of_a_newer_version) {
  const auto longer = decode_hello(summed(encoded(hello) + "a new field"));
  ASSERT_TRUE(longer && *longer);
  EXPECT_EQ((*longer)->value, hello);
  EXPECT_EQ((*longer)->bytes, encoded(hello).size() + 11);
  std::string with_new_verdict = encoded(answer);
  with_new_verdict.back() = 99;
  const auto answered = decode_hello_answer(summed(with_new_verdict));
  ASSERT_TRUE(answered && *answered);
  EXPECT_EQ(describe((*answered)->value.verdict), "unknown reason from a newer version");
}

// S-301, S-304: a missing or odd part means no. Offsets are those of docs/internals/formats/peer.md.
TEST(peer_hello, refuses_what_contradicts_itself) {
  struct Change {
    const char* what;
    std::size_t at;
    std::size_t bytes;
    char value;
  };
  const std::vector<Change> changes = {
      {"no version", 20, 2, 0},
      {"versions upside down", 20, 1, 2},
      {"a member of no cluster", 28, 16, 0},
      {"no server id", 44, 4, 0},
      {"a server id above 254", 44, 1, '\xFF'},
      {"no incarnation", 48, 16, 0},
      {"no start", 64, 8, 0},
      {"no receiver", 72, 4, 0},
      {"meant for itself", 72, 1, 1},
      {"no lane", 76, 1, 0},
      {"an unknown lane", 76, 1, 4},
      {"no connection number", 77, 8, 0},
  };
  for (const Change& change : changes) {
    std::string bytes = encoded(hello);
    bytes.replace(change.at, change.bytes, change.bytes, change.value);
    EXPECT_FALSE(decode_hello(summed(bytes))) << change.what;
  }
  std::string founding = encoded(hello);
  founding.replace(28, 16, 16, '\0');
  founding[76] = 1;
  EXPECT_TRUE(decode_hello(summed(founding))) << "founding lanes are for those without a cluster";
}

TEST(peer_hello, finds_the_highest_common_version) {
  EXPECT_EQ(common_version({.lowest = 11, .highest = 13}, {.lowest = 12, .highest = 15}), 13);
  EXPECT_EQ(common_version({.lowest = 14, .highest = 15}, {.lowest = 11, .highest = 14}), 14);
  EXPECT_EQ(common_version({.lowest = 11, .highest = 11}, {.lowest = 12, .highest = 12}), std::nullopt);
}

}  // namespace
}  // namespace quorate::formats
