#include "zookeeper/client/recipes/cache/subscription.hpp"

#include <deque>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/cache/publication.hpp"
#include "zookeeper/client/recipes/common/last_good.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

struct TestSubscriber {
  explicit TestSubscriber(testing::TestClient& client)
      : subscription(client.session(), "/app/config", [this](zk::Result<zk::Data> data) {
          seen.push_back(data ? data->bytes : std::string(zk::name_of(data.error().code)));
          if (data) {
            const bool is_valid = data->bytes != "bad";
            last_good.see(std::move(*data), is_valid);
          }
        }) {}

  std::vector<std::string> seen;
  LastGood last_good;
  Subscription subscription;
};

class PublishSubscribe : public ::testing::Test {
 protected:
  zk::Result<std::int32_t> publish(const std::string& bytes, std::int32_t version = zk::any_version) {
    Publication publication(publisher.session(), "/app/config");
    return bed.await<std::int32_t>([&](auto done) { publication.publish(bytes, version, std::move(done)); });
  }

  testing::Testbed bed;
  testing::TestClient& publisher = bed.connect();
};

TEST_F(PublishSubscribe, a_thousand_subscribers_end_at_the_last_value_and_count_what_they_skipped) {  // RECIPE-01
  ASSERT_EQ(publish("0").value(), 0);
  std::deque<TestSubscriber> subscribers;
  std::vector<testing::TestClient*> clients;
  clients.reserve(1000);
  for (int i = 0; i < 1000; ++i) {
    clients.push_back(&bed.add_client());
    subscribers.emplace_back(*clients.back());
  }
  bed.settle();
  for (int value = 1; value <= 10; ++value) {  // All ten are applied before any subscriber has read again.
    publisher.scope().set("/app/config", std::to_string(value), zk::any_version, {});
  }
  bed.settle();
  std::uint64_t skipped = 0;
  for (const TestSubscriber& subscriber : subscribers) {
    ASSERT_EQ(subscriber.last_good.value()->bytes, "10");
    ASSERT_EQ(subscriber.seen.size() + subscriber.last_good.value()->skipped, 11U);
    skipped += subscriber.last_good.value()->skipped;
  }
  EXPECT_GT(skipped, 0U);
}

TEST_F(PublishSubscribe, the_last_good_value_survives_a_bad_one_a_deletion_and_an_outage) {  // RECIPE-02, T-09
  testing::TestClient& client = bed.connect();
  const TestSubscriber subscriber(client);
  bed.settle();
  ASSERT_TRUE(publish("good"));
  ASSERT_TRUE(publish("bad"));
  bed.remove("/app/config");
  client.cut();
  client.expire();
  ASSERT_TRUE(publish("newer"));
  EXPECT_EQ(subscriber.last_good.value()->bytes, "good");
  EXPECT_TRUE(subscriber.subscription.stale_since());
  client.restore();
  ASSERT_TRUE(bed.run_until([&] { return !subscriber.subscription.stale_since(); }));
  client.disconnect();
  bed.advance(zk::Duration(3000));
  EXPECT_FALSE(subscriber.subscription.stale_since());
  EXPECT_EQ(subscriber.seen, (std::vector<std::string>{"NoNode", "good", "bad", "NoNode", "newer"}));
}

TEST_F(PublishSubscribe, an_update_can_be_conditional_and_is_not_repeated_in_doubt) {  // RECIPE-02, T-12
  EXPECT_EQ(publish("a", 0).error().code, zk::Code::no_node);
  EXPECT_EQ(publish("a").value(), 0);
  EXPECT_EQ(publish("b", 0).value(), 1);
  EXPECT_EQ(publish("c", 0).error().code, zk::Code::bad_version);
  publisher.drop_reply(wire::Opcode::set_data);
  EXPECT_EQ(publish("d").error().outcome, zk::Outcome::unknown);
  EXPECT_EQ(bed.get("/app/config")->stat.version, 2);
}

TEST_F(PublishSubscribe, the_end_of_the_client_is_reported) {
  testing::TestClient& client = bed.connect();
  const TestSubscriber subscriber(client);
  bed.settle();
  client.session().close();
  bed.advance(zk::Duration(3000));
  EXPECT_EQ(subscriber.seen.back(), zk::name_of(zk::Code::closed));
  EXPECT_TRUE(subscriber.subscription.stale_since());
}

}  // namespace
}  // namespace quorate::client::recipes
