#include "zookeeper/client/recipes/counter.hpp"

#include <gtest/gtest.h>
#include <limits>
#include <memory>
#include <set>
#include <vector>

#include "zookeeper/client/recipes/id_generator.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class CounterTest : public ::testing::Test {
 protected:
  zk::Result<std::int64_t> add(Counter& counter, std::int64_t delta) {
    return bed.await<std::int64_t>([&](auto done) { counter.add(delta, std::move(done)); });
  }
  zk::Result<std::int64_t> get(Counter& counter) {
    return bed.await<std::int64_t>([&](auto done) { counter.get(std::move(done)); });
  }
  zk::Result<std::int64_t> next(IdGenerator& generator) {
    return bed.await<std::int64_t>([&](auto done) { generator.next(std::move(done)); });
  }

  testing::Testbed bed;
  testing::TestClient& alice = bed.connect();
};

TEST_F(CounterTest, stores_the_formats_of_curator_and_kazoo) {
  Counter wide(alice.session(), "/a/wide", zk::CounterFormat::int64);
  Counter narrow(alice.session(), "/a/narrow", zk::CounterFormat::int32);
  Counter text(alice.session(), "/a/text", zk::CounterFormat::decimal);
  EXPECT_EQ(get(wide).value(), 0);
  EXPECT_EQ(add(wide, 258).value(), 258);
  EXPECT_EQ(add(narrow, -2).value(), -2);
  EXPECT_EQ(add(text, -12).value(), -12);
  EXPECT_EQ(bed.get("/a/wide")->bytes, std::string("\0\0\0\0\0\0\1\2", 8));
  EXPECT_EQ(bed.get("/a/narrow")->bytes, "\xff\xff\xff\xfe");
  EXPECT_EQ(bed.get("/a/text")->bytes, "-12");
  EXPECT_EQ(get(narrow).value(), -2);
}

TEST_F(CounterTest, refuses_other_data_and_overflow) {
  bed.create("/c", "12x");
  Counter wide(alice.session(), "/c", zk::CounterFormat::int64);
  Counter text(alice.session(), "/c", zk::CounterFormat::decimal);
  EXPECT_EQ(add(wide, 1).error().code, zk::Code::bad_data);
  EXPECT_EQ(add(text, 1).error().code, zk::Code::bad_data);
  bed.set("/c", std::to_string(std::numeric_limits<std::int64_t>::max()));
  EXPECT_EQ(add(text, 1).error().code, zk::Code::limit_reached);
  Counter narrow(alice.session(), "/n", zk::CounterFormat::int32);
  EXPECT_EQ(add(narrow, std::int64_t{1} << 31).error().code, zk::Code::limit_reached);
  EXPECT_FALSE(bed.exists("/n"));
}

TEST_F(CounterTest, compare_and_set_needs_the_expected_value) {
  Counter counter(alice.session(), "/c", zk::CounterFormat::decimal);
  const auto swap = [&](std::int64_t expected, std::int64_t desired) {
    return bed.await<std::int64_t>([&](auto done) { counter.compare_and_set(expected, desired, std::move(done)); });
  };
  EXPECT_EQ(swap(0, 5).value(), 5);
  EXPECT_EQ(swap(0, 6).error().code, zk::Code::bad_version);
  EXPECT_EQ(get(counter).value(), 5);
}

TEST_F(CounterTest, concurrent_additions_all_count) {
  std::vector<std::unique_ptr<Counter>> counters;
  counters.reserve(20);
  std::set<std::int64_t> results;
  for (int i = 0; i < 20; ++i) {
    counters.push_back(std::make_unique<Counter>(bed.connect().session(), "/c", zk::CounterFormat::decimal));
  }
  for (const auto& counter : counters) {
    counter->add(1, [&](const zk::Result<std::int64_t>& sum) { results.insert(sum.value()); });
  }
  ASSERT_TRUE(bed.run_until([&] { return results.size() == 20; }));
  EXPECT_EQ(bed.get("/c")->bytes, "20");
}

TEST_F(CounterTest, never_adds_twice) {  // T-12
  bed.create("/c", "1");
  Counter counter(alice.session(), "/c", zk::CounterFormat::decimal);
  alice.drop_request(wire::Opcode::set_data);
  EXPECT_EQ(add(counter, 1).value(), 2);  // The version shows that the first attempt had no effect.
  alice.drop_reply(wire::Opcode::set_data);
  EXPECT_EQ(add(counter, 1).error().outcome, zk::Outcome::unknown);
  EXPECT_EQ(bed.get("/c")->bytes, "3");
}

TEST_F(CounterTest, ids_rise_across_lost_replies_sessions_and_a_deleted_parent) {  // RECIPE-08, T-02, T-08, T-24
  IdGenerator first(alice.session(), "/ids/orders");
  IdGenerator second(bed.connect().session(), "/ids/orders");
  std::int64_t last = 0;
  for (int round = 0; round < 40; ++round) {
    if (round % 4 == 1) {
      alice.drop_reply(wire::Opcode::multi);
    } else if (round % 4 == 2) {
      alice.expire();
    } else if (round % 4 == 3) {
      bed.remove("/ids/orders");
    }
    for (IdGenerator* generator : {&first, &second}) {
      const std::int64_t id = next(*generator).value();
      EXPECT_GT(id, last);
      last = id;
    }
    EXPECT_TRUE(bed.children("/ids/orders").empty());
  }
}

}  // namespace
}  // namespace quorate::client::recipes
