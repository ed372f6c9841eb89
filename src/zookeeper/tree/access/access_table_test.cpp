#include "zookeeper/tree/access/access_table.hpp"

#include <array>
#include <gtest/gtest.h>
#include <string>

#include "support/base/prng.hpp"
#include "zookeeper/tree/testing/access_model.hpp"

namespace quorate::tree {
namespace {

TEST(AccessTable, decides_as_the_model_whatever_the_order_of_the_rules) {
  constexpr auto paths = std::to_array<std::string_view>({"/", "/a", "/a/b", "/a/b/c", "/a-", "/a0", "/ab", "/b/a",
                                                          "/a/b/d", "/a/b/c/longer-1", "/a/b/c/longer-2",
                                                          "/b/a/a/much/longer/one", "/b/a/a/much/longer/two"});
  constexpr auto people =
      std::to_array<Identity>({{"x509", "a"}, {"sasl", "a"}, {"digest", "a:1"}, {"x509", "ab"}, anyone});
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    Prng prng(seed);
    AccessTable table;
    testing::AccessModel model;
    for (int step = 0; step < 100; ++step) {
      AccessChange change{.rule = {.kind = static_cast<AccessRule::Kind>(1 + prng.below(5))},
                          .removes = prng.chance(3, 4)};
      AccessRule& rule = change.rule;
      rule.identity = rule.kind == AccessRule::Kind::closed ? Identity{} : people[prng.below(rule.is_grant() ? 5 : 4)];
      rule.target = rule.kind >= AccessRule::Kind::closed ? paths[prng.below(paths.size())] : "";
      ASSERT_EQ(table.change(change), model.change(change));
      const std::array<Identity, 3> all{{{"ip", "10.0.0.1"}, people[prng.below(4)], people[prng.below(4)]}};
      const CredentialsView logins = CredentialsView(all).first(prng.below(4));
      for (const std::string_view path : paths) {
        for (const Right right : {Right::exists, Right::read, Right::write}) {
          ASSERT_EQ(table.permits(logins, path, right), model.permits(logins, path, right)) << seed << path;
        }
      }
    }
    AccessTable loaded;
    table.for_each([&loaded](const AccessRule& rule) { ASSERT_EQ(loaded.change({.rule = rule}), Status::ok); });
    ASSERT_EQ(loaded.digest(), table.digest());
  }
}

TEST(AccessTable, spares_only_the_login_that_is_the_super_user) {
  const Identity ann{"x509", "CN=ann"};
  AccessTable table;
  ASSERT_EQ(table.change({.rule = {.kind = AccessRule::Kind::revoked, .identity = ann}}), Status::ok);
  EXPECT_TRUE(table.is_operator(std::to_array<Identity>({ann, {"super", ""}})));
  EXPECT_TRUE(table.is_revoked(std::to_array<Identity>({ann, {"digest", "super:hash"}, {"super", ""}})));
}

TEST(AccessTable, a_full_table_still_changes_and_removes_grants) {
  AccessTable table;
  const auto change = [&table](AccessRule::Kind kind, std::size_t number, bool removes) {
    const std::string path = "/team" + std::to_string(number);
    return table.change({.rule = {.kind = kind, .identity = anyone, .target = path}, .removes = removes});
  };
  for (std::size_t number = 0; number < AccessTable::rules_max; ++number) {
    ASSERT_EQ(change(AccessRule::Kind::writes, number, false), Status::ok);
  }
  EXPECT_EQ(change(AccessRule::Kind::writes, AccessTable::rules_max, false), Status::quota_exceeded);
  EXPECT_EQ(change(AccessRule::Kind::reads, 1, false), Status::ok);
  EXPECT_EQ(change(AccessRule::Kind::reads, 2, true), Status::ok);
  EXPECT_FALSE(table.permits({}, "/team1", Right::write) || table.permits({}, "/team2", Right::read));
}

}  // namespace
}  // namespace quorate::tree
