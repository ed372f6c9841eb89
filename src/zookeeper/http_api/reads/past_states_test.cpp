#include "zookeeper/http_api/reads/past_states.hpp"

#include <cstdint>
#include <gtest/gtest.h>
#include <string>
#include <string_view>

namespace quorate::http_api {
namespace {

class PastStatesOfAList : public ::testing::Test {
 protected:
  PastStates::Pin pin(std::int64_t zxid) {
    return past.pin({.root = "/p", .depth = ReadExtent::Depth::children, .has_data = true}, Zxid{zxid});
  }
  void change(tree::ChangeType type, std::string_view path, std::string_view old_data = "", bool is_late = false) {
    past.note({.type = type, .path = path, .znode = {.data = old_data, .czxid = Zxid{1}}}, is_late);
  }
  static std::string value_at(const PastStates::Pin& state, std::string_view name) {
    const ExtentPast::Version* const version = state->version_of(name);
    return version == nullptr ? "unchanged" : version->image ? version->image->data : "missing";
  }

  PastStates past;
};

TEST_F(PastStatesOfAList, EachPinSeesItsOwnStateAndOnlyTheFirstChangeIsCopied) {
  const PastStates::Pin first = pin(10);
  change(tree::ChangeType::data, "/p/a", "1");
  change(tree::ChangeType::data, "/p/a", "2");
  change(tree::ChangeType::data, "/p/a/below", "1");
  const PastStates::Pin second = pin(20);
  change(tree::ChangeType::deleted, "/p/a", "3");
  change(tree::ChangeType::created, "/p/b");
  EXPECT_EQ(value_at(first, "a") + value_at(second, "a"), "13");
  EXPECT_EQ(value_at(first, "b"), "missing");
  EXPECT_EQ(value_at(pin(30), "a"), "unchanged");
  EXPECT_EQ(first->past->order.size(), 3U);
}

TEST_F(PastStatesOfAList, ADeletionThatIsReportedAfterTheNextCreationKeepsTheOldZnode) {  // S-213
  const PastStates::Pin state = pin(10);
  change(tree::ChangeType::created, "/p/a");
  change(tree::ChangeType::deleted, "/p/a", "old", /*is_late=*/true);
  EXPECT_EQ(value_at(state, "a"), "old");
}

TEST_F(PastStatesOfAList, AKeptStateEndsAfterItsTimeAndFreesItsVersions) {
  past.keep(1, pin(10), MonoTime{});
  change(tree::ChangeType::data, "/p/a", "1");
  past.keep(2, pin(20), after_ms(MonoTime{}, 1000));
  past.tick(after_ms(MonoTime{}, PastStates::keep_ms));
  EXPECT_FALSE(past.find(1));
  ASSERT_TRUE(past.find(2));
  EXPECT_EQ(past.find(2)->past->version_bytes, 0U);
}

TEST_F(PastStatesOfAList, TheLeastRecentListingMakesRoom) {
  const std::string value(PastStates::bytes_max / 16, 'x');
  for (std::uint64_t listing = 1; listing <= 20; ++listing) {
    past.keep(listing, pin(static_cast<std::int64_t>(listing)), MonoTime{});
    change(tree::ChangeType::data, "/p/a", value);
  }
  EXPECT_FALSE(past.find(1));
  ASSERT_TRUE(past.find(10));
  EXPECT_LE(past.find(10)->past->version_bytes, PastStates::bytes_max);
}

}  // namespace
}  // namespace quorate::http_api
