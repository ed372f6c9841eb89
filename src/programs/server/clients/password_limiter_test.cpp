#include "programs/server/clients/password_limiter.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::server {
namespace {

const MonoTime limiter_start = after_ms(MonoTime{}, 1'000'000);

std::int64_t waited_ms(MonoTime turn) {
  return elapsed_us(limiter_start, turn) / 1000;
}

TEST(PasswordLimiter, past_the_budget_right_and_wrong_wait_alike_and_only_failures_lengthen_the_wait) {
  PasswordLimiter limiter(2);
  for (const std::int64_t wait_ms : {0, 0, 200, 400, 600}) {
    for (int client = 0; client < 1000; ++client) {
      ASSERT_EQ(waited_ms(limiter.turn("proxy", false, limiter_start)), wait_ms);
    }
    EXPECT_EQ(waited_ms(limiter.turn("proxy", true, limiter_start)), wait_ms);
  }
  EXPECT_EQ(waited_ms(limiter.turn("other", true, limiter_start)), 0);
  EXPECT_TRUE(limiter.has_room("proxy", limiter_start, 800));
  EXPECT_FALSE(limiter.has_room("proxy", limiter_start, 799));
  EXPECT_TRUE(limiter.has_room("proxy", after_ms(limiter_start, 800), 0));
}

TEST(PasswordLimiter, only_a_further_password_of_a_digest_user_is_a_failure) {
  PasswordLimiter limiter(1);
  for (int login = 0; login < 3000; ++login) {
    const std::string id = "user" + std::to_string(login % 1000) + ":first";
    ASSERT_EQ(waited_ms(limiter.digest_turn("proxy", id, limiter_start)), 0);
  }
  EXPECT_EQ(waited_ms(limiter.digest_turn("proxy", "user0:second", limiter_start)), 0);
  EXPECT_EQ(waited_ms(limiter.digest_turn("proxy", "user0:second", limiter_start)), 200);
  EXPECT_EQ(waited_ms(limiter.digest_turn("proxy", "user0:third", limiter_start)), 200);
  EXPECT_EQ(waited_ms(limiter.digest_turn("proxy", "user1:first", limiter_start)), 400);
  EXPECT_EQ(waited_ms(limiter.digest_turn("other", "user0:fourth", limiter_start)), 0);
}

TEST(PasswordLimiter, a_session_that_repeats_its_login_keeps_its_turn) {
  PasswordLimiter limiter(1);
  const auto at = [](std::int64_t ms) { return after_ms(limiter_start, ms); };
  EXPECT_EQ(limiter.keep_turn(SessionId{1}, "ann:a", at(8000), at(0)), at(8000));
  EXPECT_EQ(limiter.keep_turn(SessionId{1}, "ann:a", at(13'000), at(5000)), at(8000));
  EXPECT_EQ(limiter.keep_turn(SessionId{1}, "ann:b", at(13'000), at(5000)), at(13'000));
  EXPECT_EQ(limiter.keep_turn(SessionId{2}, "ann:a", at(13'000), at(5000)), at(13'000));
  EXPECT_EQ(limiter.keep_turn(SessionId{1}, "ann:a", at(18'000), at(10'000)), at(10'000));
  EXPECT_EQ(limiter.keep_turn(SessionId{1}, "ann:a", at(99'000), at(90'000)), at(99'000));
}

TEST(PasswordLimiter, further_addresses_share_a_budget) {
  PasswordLimiter limiter(1);
  for (std::size_t address = 0; address <= net::RateLimiter::hosts_max; ++address) {
    ASSERT_EQ(waited_ms(limiter.turn(std::to_string(address), true, limiter_start)), 0);
  }
  EXPECT_EQ(waited_ms(limiter.turn("one more", true, limiter_start)), 200);
}

}  // namespace
}  // namespace quorate::server
