#include "support/net/tls/handshake_limit.hpp"

#include <gtest/gtest.h>

namespace quorate::net::tls {
namespace {

constexpr MonoTime handshake_time{1'000'000'000};

// Returns how many steps of one millisecond each the limit admits.
int admitted_of(HandshakeLimit& limit, const std::string& host, MonoTime now) {
  int count = 0;
  for (; count < 10'000 && limit.admits(host, now); ++count) {
    limit.charge(host, now, 1000);
  }
  return count;
}

TEST(HandshakeLimit, an_address_has_a_burst_and_then_a_share_of_the_time) {
  HandshakeLimit limit(10);
  EXPECT_EQ(admitted_of(limit, "a", handshake_time), 400);
  EXPECT_EQ(admitted_of(limit, "a", after_ms(handshake_time, 1000)), 100);
  EXPECT_TRUE(limit.admits("b", after_ms(handshake_time, 1000)));
}

TEST(HandshakeLimit, a_step_beyond_the_budget_waits_for_the_next_turn_and_is_not_refused) {
  HandshakeLimit limit(10);
  (void)admitted_of(limit, "a", handshake_time);
  HandshakeLimit::Ticket ticket;
  const auto step = [] { return Result<bool>(true); };
  const MonoTime turn = HandshakeLimit::next_turn(handshake_time);
  EXPECT_FALSE(limit.run("a", after_us(turn, -1), ticket, step).value());
  EXPECT_TRUE(ticket.is_waiting);
  EXPECT_TRUE(limit.run("a", turn, ticket, step).value());
  EXPECT_FALSE(ticket.is_waiting);
  EXPECT_GT(ticket.spent_us, 0);
}

TEST(HandshakeLimit, a_crowd_of_strangers_is_limited_and_does_not_delay_a_known_address) {
  HandshakeLimit limit(10);
  const HandshakeLimit::Ticket ticket{.spent_us = 1000};
  limit.charge("member", MonoTime{}, ticket.spent_us);
  limit.refund("member", ticket);
  int admitted = 0;
  for (int stranger = 0; stranger < 3000; ++stranger) {
    if (limit.admits(std::to_string(stranger), handshake_time)) {
      limit.charge(std::to_string(stranger), handshake_time, 250);
      ++admitted;
    }
  }
  EXPECT_EQ(admitted, 3000);
  EXPECT_EQ(admitted_of(limit, "one more", handshake_time), 50);
  for (int count = 0; count < 5000; ++count) {
    ASSERT_TRUE(limit.admits("member", handshake_time));
    limit.charge("member", handshake_time, ticket.spent_us);
    limit.refund("member", ticket);
  }
}

}  // namespace
}  // namespace quorate::net::tls
