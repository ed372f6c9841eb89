#include "zookeeper/replica/front/auth/authenticator.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(AuthenticatorTest, a_delayed_login_takes_effect_at_its_turn) {
  FrontParts parts;
  Connection& connection = parts.client();
  parts.authenticator.limit_digest_logins([](const std::string&, SessionId, const VerifiedIdentity&, MonoTime now) {
    return std::optional(after_ms(now, 100));
  });
  parts.authenticator.handle_auth(connection, -4, Body().number(0).text("digest").buffer("user:secret").bytes);
  parts.pass_ms(99);
  parts.authenticator.finish_due_logins();
  EXPECT_FALSE(connection.auth.credentials.has_scheme("digest"));
  EXPECT_TRUE(connection.output.empty());
  parts.pass_ms(1);
  parts.authenticator.finish_due_logins();
  EXPECT_TRUE(connection.auth.credentials.has_scheme("digest"));
  EXPECT_EQ(FrontParts::sent(connection).size(), 1U);
}

TEST(AuthenticatorTest, an_overdue_sasl_exchange_closes_the_connection) {  // Protocol 6.7
  FrontParts parts;
  parts.config.has_sasl = true;
  Connection& connection = parts.client();
  parts.authenticator.handle_sasl(connection, 1, Body().buffer("token").bytes);
  const auto tokens = parts.authenticator.take_sasl_tokens();
  ASSERT_EQ(tokens.size(), 1U);
  EXPECT_EQ(tokens[0].bytes, "token");
  parts.pass_ms(parts.config.handshake_timeout_ms);
  parts.authenticator.tick();
  EXPECT_EQ(connection.closing.reason, CloseReason::auth_limit);
}

}  // namespace
}  // namespace quorate::replica::testing
