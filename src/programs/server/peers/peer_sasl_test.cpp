#include "programs/server/peers/peer_sasl.hpp"

#include <gtest/gtest.h>

namespace quorate::server {
namespace {

PeerSaslConfig sasl_config_with(const std::string& user, const std::string& password) {
  return {.users = {.passwords = {{"peer", "right"}}}, .login = {.user = user, .password = password}};
}

Result<bool> feed_sasl(PeerSasl& side, std::string& from, std::string& to) {
  const std::string bytes = std::exchange(from, {});
  ByteView input = bytes;
  return side.take(input, to);
}

TEST(PeerSasl, succeeds_on_both_sides_only_with_the_right_user_and_password) {
  for (const PeerSaslConfig& config :
       {sasl_config_with("peer", "right"), sasl_config_with("peer", "wrong"), sasl_config_with("nobody", "right")}) {
    const bool is_right = config.login.user == "peer" && config.login.password == "right";
    std::string there;
    std::string back;
    PeerSasl connecting(config, PeerSasl::Role::connecting);
    PeerSasl accepting(config, PeerSasl::Role::accepting);
    ASSERT_FALSE(feed_sasl(connecting, back, there).value_or(true));
    EXPECT_FALSE(feed_sasl(accepting, there, back).value_or(true));
    EXPECT_FALSE(feed_sasl(connecting, back, there).value_or(true));
    EXPECT_EQ(feed_sasl(accepting, there, back).value_or(false), is_right);
    EXPECT_EQ(feed_sasl(connecting, back, there).value_or(false), is_right);
  }
}

TEST(PeerSasl, a_claim_of_success_without_proof_is_refused) {
  const PeerSaslConfig config = sasl_config_with("peer", "right");
  for (const bool has_challenge : {false, true}) {
    std::string there;
    std::string back;
    PeerSasl connecting(config, PeerSasl::Role::connecting);
    PeerSasl accepting(config, PeerSasl::Role::accepting);
    ASSERT_FALSE(feed_sasl(connecting, back, there).value_or(true));
    if (has_challenge) {
      ASSERT_TRUE(feed_sasl(accepting, there, back) && feed_sasl(connecting, back, there));
    }
    back = std::string("QUORSASL\x01\x28", 10) + '\0' + "rspauth=" + std::string(32, '0');
    EXPECT_FALSE(feed_sasl(connecting, back, there).has_value());
  }
}

}  // namespace
}  // namespace quorate::server
