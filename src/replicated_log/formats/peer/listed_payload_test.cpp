#include "replicated_log/formats/peer/listed_payload.hpp"

#include <gtest/gtest.h>

namespace quorate::formats {
namespace {

Result<ListedServers> decode_listed(ByteView payload) {
  return decode_listed_servers({.type = FrameType::listed_servers, .payload = Blob::copy(payload)});
}

TEST(listed_payload, is_the_ids_the_observers_and_any_groups) {
  ListedServers listed{.ids = {NodeId{1}, NodeId{2}, NodeId{7}}, .observers = std::vector{NodeId{7}}};
  const auto payload = [&listed] {
    std::string bytes;
    FrameCounter counter;
    encode_listed_servers(bytes, listed, counter);
    return bytes.substr(frame_header_bytes);
  };
  EXPECT_EQ(payload(), "\x03\x01\x02\x07\x01\x07");
  EXPECT_EQ(decode_listed(payload()).value(), listed);
  listed.groups = {{NodeId{1}, 4, 3}, {NodeId{2}, 4, 1}};
  EXPECT_EQ(payload(), "\x03\x01\x02\x07\x01\x07\x02\x01\x04\x03\x02\x04\x01");
  EXPECT_EQ(decode_listed(payload()).value(), listed);
}

TEST(listed_payload, refuses_malformed_lists) {
  EXPECT_FALSE(decode_listed(ByteView("\x00\x00", 2))) << "empty";
  EXPECT_FALSE(decode_listed("\x03\x01\x02")) << "truncated";
  EXPECT_FALSE(decode_listed("\x02\x01\x02")) << "no list of observers";
  EXPECT_FALSE(decode_listed("\x01\x01\x02")) << "truncated observers";
  EXPECT_FALSE(decode_listed("\x01\x01\x01\x02")) << "an observer that is not listed";
  EXPECT_FALSE(decode_listed("\x02\x01\x02\x01\x02\x01")) << "trailing bytes";
  EXPECT_FALSE(decode_listed("\x02\x02\x01\x01\x01")) << "out of order";
  EXPECT_FALSE(decode_listed("\x02\x02\x02\x01\x02")) << "repeated";
}

}  // namespace
}  // namespace quorate::formats
