#include "programs/server/admin_port/http/login_table.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <string>

namespace quorate::server {
namespace {

TEST(LoginTable, ALoginEndsAfterItsLifetime) {
  LoginTable logins;
  const std::string token = logins.add({.scheme = "sasl", .id = "ann"}, MonoTime{});
  EXPECT_TRUE(logins.find(token, after_ms(MonoTime{}, LoginTable::lifetime_ms - 1)));
  EXPECT_FALSE(logins.find(token, after_ms(MonoTime{}, LoginTable::lifetime_ms)));
  EXPECT_FALSE(logins.find("", MonoTime{}));
}

// W-206
TEST(LoginTable, ARenewedLoginGoesOnButAnEndedOneStaysEnded) {
  const auto at = [](std::int64_t halves) { return after_ms(MonoTime{}, halves * LoginTable::lifetime_ms / 2); };
  LoginTable logins;
  const std::string token = logins.add({.scheme = "sasl", .id = "ann"}, at(0));
  logins.renew(token, at(1));
  EXPECT_TRUE(logins.find(token, at(2)));
  logins.renew(token, at(3));
  EXPECT_FALSE(logins.find(token, at(3)));
}

TEST(LoginTable, AFloodOfLoginsEndsOnlyThoseOfItsOwnIdentity) {
  LoginTable logins;
  const std::string ann = logins.add({.scheme = "sasl", .id = "ann"}, MonoTime{1});
  const std::string first = logins.add({.scheme = "sasl", .id = "script"}, MonoTime{2});
  for (std::size_t count = 2; count <= LoginTable::logins_max; ++count) {
    (void)logins.add({.scheme = "sasl", .id = "script"}, MonoTime{3});
  }
  EXPECT_TRUE(logins.find(ann, MonoTime{4}));
  EXPECT_FALSE(logins.find(first, MonoTime{4}));
}

}  // namespace
}  // namespace quorate::server
