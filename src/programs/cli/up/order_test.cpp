#include "programs/cli/up/order.hpp"

#include <gtest/gtest.h>

namespace quorate::cli::up {
namespace {

TEST(Order, is_a_verb_and_a_server) {
  for (const VerbInfo& info : verbs) {
    const Order order{.verb = info.verb,
                      .server = info.target == Target::server || info.target == Target::servers ? 9 : 0,
                      .session = info.target == Target::session ? -7 : 0};
    EXPECT_EQ(parse_order(describe(order)), order) << info.name;
  }
  for (const char* text : {"", "kill", "kill ", "kill 0", "kill 10", "kill x", "kill 2 3", "slay 2", "status 1",
                           " kill 2", "kill all", "drop leader", "expire 0", "expire 0x"}) {
    EXPECT_EQ(parse_order(text), std::nullopt) << text;
  }
}

TEST(Keys, a_letter_waits_for_its_number) {
  Keys keys;
  EXPECT_NE(keys.hint().find("k kill"), std::string::npos);
  EXPECT_EQ(keys.press('2'), std::nullopt);
  EXPECT_EQ(keys.press('k'), std::nullopt);
  EXPECT_EQ(keys.hint(), "kill which server? Press its number");
  EXPECT_EQ(keys.press('2'), (Order{.verb = Verb::kill, .server = 2}));
  EXPECT_EQ(keys.press('2'), std::nullopt);  // Once.
}

TEST(Keys, another_letter_changes_the_mind_and_any_other_key_forgets_it) {
  Keys keys;
  (void)keys.press('k');
  (void)keys.press('s');
  EXPECT_EQ(keys.press('1'), (Order{.verb = Verb::stop, .server = 1}));
  for (const char other : {'x', '0', ' ', '\0', '\x1b'}) {
    (void)keys.press('k');
    (void)keys.press(other);
    EXPECT_EQ(keys.press('1'), std::nullopt) << static_cast<int>(other);
  }
}

}  // namespace
}  // namespace quorate::cli::up
