#include "zookeeper/wire/entry/session_touches.hpp"

#include <gtest/gtest.h>

#include "zookeeper/wire/testing/test_support.hpp"

namespace quorate::wire {
namespace {

TEST(session_touches, have_the_bytes_of_every_release) {
  const std::vector sessions{SessionId{1}, SessionId{-5}};
  const Blob bytes = encode_session_touches(sessions);
  EXPECT_EQ(testing::hex(bytes.view()), "020100000000000000fbffffffffffffff");
  EXPECT_EQ(decode_session_touches(bytes.view()).value(), sessions);
}

TEST(session_touches, refuse_what_no_server_sends) {  // S-301
  for (const char* hex : {"", "010000000000000000", "020100000000000000", "01010000000000000000"}) {
    EXPECT_FALSE(decode_session_touches(testing::unhex(hex))) << hex;
  }
}

}  // namespace
}  // namespace quorate::wire
