#include "zookeeper/replica/front/caps/cap.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/replica/front/caps/cap_budgets.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::replica {
namespace {

TEST(Cap, comes_back_from_its_znode) {  // S-215
  for (const Cap& cap : std::vector<Cap>{{CapScope::identity, "x509:CN=Zoë 100%,O=a/b", {.requests = 1}},
                                         {CapScope::address, "2001:db8::/32", {1, cap_rate_max, 3}},
                                         {CapScope::subtree, "/", {.bytes = 7}}}) {
    EXPECT_TRUE(tree::is_valid_path("/" + cap_znode_name(cap)));
    EXPECT_FALSE(cap_znode_name(cap).contains('/'));
    EXPECT_EQ(read_caps({{cap_znode_name(cap), cap_znode_data(cap)}}).at(0).cap.value(), cap);
  }
}

TEST(Cap, has_a_stable_format) {  // S-215
  const Cap cap{CapScope::address, "10.0.0.0/8", {1, 2, 3}};
  EXPECT_EQ(cap_znode_name(cap), "limit:address:10.0.0.0%2F8");
  EXPECT_EQ(cap_znode_data(cap), "requests=1 bytes=2 sessions=3");
}

TEST(Cap, that_is_malformed_is_ignored_with_a_reason) {  // S-215
  for (const char* data : {"", "requests", "requests=0", "requests=-1", "requests=1x", "requests=1 requests=2",
                           "watches=1", "requests=4000000001", "requests=99999999999999999999", "sessions=1"}) {
    EXPECT_FALSE(read_caps({{"limit:subtree:%2Fa", data}}).at(0).cap) << data;
  }
  for (const char* name : {"limit:", "limit:tree:%2Fa", "limit:subtree:a", "limit:subtree:%2", "limit:subtree:%2Fa%",
                           "limit:subtree:%2Fa%2F", "limit:address:10.0.0.0%2F33", "limit:address:::ffff:10.0.0.1",
                           "limit:identity:alice", "limit:identity:digest:", "limit:identity:digest:alice:hash"}) {
    const std::vector<StoredCap> stored = read_caps({{name, "requests=1"}});
    ASSERT_FALSE(stored.at(0).cap) << name;
    EXPECT_FALSE(stored[0].cap.error().message.empty());
  }
}

TEST(Cap, beyond_the_limit_is_ignored) {  // S-215
  std::vector<CapZnode> znodes;
  while (znodes.size() < caps_max + 2) {
    znodes.push_back({"limit:subtree:%2Fa" + std::to_string(znodes.size()), "bytes=1"});
  }
  EXPECT_EQ(std::ranges::count_if(read_caps(znodes), [](const StoredCap& each) { return !each.cap; }), 2);
}

TEST(Cap, range_is_the_same_in_any_spelling) {
  const auto same = [](const char* one, const char* other) {
    return has_same_target({CapScope::address, one}, {CapScope::address, other});
  };
  EXPECT_TRUE(same("10.1.2.3/8", "10.0.0.0/8"));
  EXPECT_TRUE(same("::1", "0:0:0:0:0:0:0:1/128"));
  EXPECT_FALSE(same("10.0.0.0/8", "10.0.0.0/9"));
  EXPECT_FALSE(same("0.0.0.0/0", "::/0"));
}

TEST(CapHolds, of_one_cap_leave_room_for_the_others) {  // S-219
  CapHolds holds;
  for (const char* target : {"/a", "/b", "/c", "/d"}) {
    for (std::int64_t session = 1; session <= 100; ++session) {
      holds.note({.cap = {CapScope::subtree, target}, .session = SessionId{session}});
    }
  }
  ASSERT_EQ(holds.recent({}).size(), CapHolds::holds_max);
  EXPECT_EQ(holds.recent({}).back().cap.target, "/d");
}

TEST(CapBudgets, hold_one_second_and_then_hand_out_portions_in_order) {  // S-216
  CapBudgets budgets;
  const CapMeter meter{.key = 1, .rate = 1000};
  const MonoTime now{5'000'000};
  const CapGrant all = budgets.take(meter, 5000, now);
  EXPECT_EQ(all.tokens, 1000);
  EXPECT_EQ(all.due, now);
  for (const std::int64_t turn : {1, 2, 3}) {
    const CapGrant portion = budgets.take(meter, turn * turn * turn, now);
    EXPECT_EQ(portion.tokens, 5);
    EXPECT_EQ(portion.due, after_ms(now, 5 * turn));
  }
  budgets.settle(meter, -2000, now);
  EXPECT_EQ(budgets.take(meter, 1, now).due, after_ms(now, 2020));
  EXPECT_EQ(budgets.take({.key = 2, .rate = 1}, 1, now).due, now);
}

TEST(CapBudgets, survive_extreme_rates_and_debts) {  // S-209
  CapBudgets budgets;
  const MonoTime now{5'000'000};
  for (const std::uint64_t rate : {std::uint64_t{1}, cap_rate_max}) {
    const CapMeter meter{.key = rate, .rate = rate};
    for (int debts = 0; debts < 10'000; ++debts) {
      budgets.settle(meter, -INT64_MAX, now);
    }
    const MonoTime due = budgets.take(meter, INT64_MAX, now).due;
    EXPECT_GT(due, after_ms(now, 3'500'000));
    EXPECT_LE(due, after_ms(now, 3'601'000));
  }
}

}  // namespace
}  // namespace quorate::replica
