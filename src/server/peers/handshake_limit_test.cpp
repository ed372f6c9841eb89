#include "server/peers/handshake_limit.hpp"

#include <gtest/gtest.h>

namespace quorate::server {
namespace {

constexpr MonoTime handshake_time{1'000'000'000};

int admitted_of(HandshakeLimit& limit, const std::string& host, MonoTime now) {
  int count = 0;
  while (count < 1000 && limit.admit(host, now)) {
    ++count;
  }
  return count;
}

TEST(HandshakeLimit, an_address_has_a_burst_and_then_a_rate) {
  HandshakeLimit limit;
  EXPECT_EQ(admitted_of(limit, "a", handshake_time), 80);
  EXPECT_EQ(admitted_of(limit, "a", after_ms(handshake_time, 1000)), 20);
  EXPECT_TRUE(limit.admit("b", after_ms(handshake_time, 1000)));
}

TEST(HandshakeLimit, a_crowd_of_strangers_is_limited_and_does_not_keep_a_member_out) {
  HandshakeLimit limit;
  ASSERT_TRUE(limit.admit("member", MonoTime{}));
  limit.refund("member");
  int admitted = 0;
  for (int stranger = 0; stranger < 3000; ++stranger) {
    admitted += limit.admit(std::to_string(stranger), handshake_time) ? 1 : 0;
  }
  EXPECT_EQ(admitted, 200);
  for (int count = 0; count < 500; ++count) {
    ASSERT_TRUE(limit.admit("member", handshake_time));
    limit.refund("member");
  }
}

}  // namespace
}  // namespace quorate::server
