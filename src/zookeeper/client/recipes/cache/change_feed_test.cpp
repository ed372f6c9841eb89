#include "zookeeper/client/recipes/cache/change_feed.hpp"

#include <gtest/gtest.h>

#include "zookeeper/client/recipes/cache/tree_cache.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class FeedTest : public ::testing::Test {
 protected:
  zk::Result<zk::ChangeBatch> next(ChangeFeed& feed) {
    return bed.await<zk::ChangeBatch>([&](auto done) { feed.next(std::move(done)); });
  }
  // A warm cache of /r and 100 children, which has had time to find its position.
  std::unique_ptr<TreeCache> open_cache() {
    for (int i = 0; i < 100; ++i) {
      bed.create("/r/" + std::to_string(i), "old");
    }
    auto cache = std::make_unique<TreeCache>(client.session(), "/r", zk::CacheOptions{});
    bed.advance(zk::Duration(11'000));
    return cache;
  }
  void change_while_cut_off() {
    client.cut();
    bed.set("/r/1", "new");
    bed.remove("/r/2");
    bed.create("/r/added/below", "new");
  }
  void expect_changes_in(TreeCache& cache) {
    client.reset_counts();
    client.restore();
    bed.advance(zk::Duration(8000));
    const auto value = [&](const std::string& path) {
      const auto answer = bed.await<TreeCache::Answer>([&](auto done) { cache.read(path, false, std::move(done)); });
      return answer.value().data ? answer->data->bytes : "absent";
    };
    const std::size_t requests = client.requests();
    EXPECT_EQ(value("/r/1") + value("/r/2") + value("/r/3") + value("/r/added/below"), "newabsentoldnew");
    EXPECT_EQ(client.requests(), requests);
  }

  testing::Testbed bed{1, true};
  testing::TestClient& client = bed.connect();
};

TEST_F(FeedTest, misses_nothing_across_a_lost_session) {
  bed.create("/r", "0");
  ChangeFeed feed(client.session(), "/r", {.from = zk::Position{bed.get("/r")->stat.czxid}});
  EXPECT_EQ(next(feed).value().changes.size(), 1U);
  client.expire();
  bed.set("/r", "1");
  bed.create("/elsewhere");
  bed.set("/r", "2");
  const zk::ChangeBatch batch = next(feed).value();
  ASSERT_EQ(batch.changes.size(), 2U);
  EXPECT_EQ(batch.changes[0].after->data + batch.changes[1].after->data, "12");
}

TEST_F(FeedTest, never_splits_a_transaction) {
  const std::string large(400'000, 'x');
  std::vector<zk::Op> removals;
  removals.reserve(8);
  for (int i = 0; i < 8; ++i) {
    removals.push_back(zk::Op::remove(bed.create("/r/" + std::to_string(i), large)));
  }
  ChangeFeed feed(client.session(), "/r", {.from = zk::Position{bed.get("/r/7")->stat.czxid + 1}});
  ASSERT_TRUE(
      bed.await<std::vector<zk::OpResult>>([&](auto done) { client.scope().multi(removals, std::move(done)); }));
  EXPECT_EQ(next(feed).value().changes.size(), 8U);
}

TEST_F(FeedTest, reports_a_gap_after_it_has_tried_the_other_servers) {
  bed.create("/r");
  bed.lose_history();
  ChangeFeed feed(client.session(), "/r", {.from = zk::Position{2}});
  EXPECT_EQ(next(feed).error().code, zk::Code::history_gap);
  EXPECT_GE(client.attempts().size(), 3U);
}

TEST_F(FeedTest, refuses_the_position_of_another_cluster) {
  ChangeFeed feed(client.session(), "/r", {.from = zk::Position{2}, .cluster_id = std::string(32, '2')});
  EXPECT_EQ(next(feed).error().code, zk::Code::history_gap);
}

TEST(FeedWithoutHistory, fails_and_keeps_the_connection) {
  testing::Testbed bed;
  testing::TestClient& client = bed.connect();
  ChangeFeed feed(client.session(), "/r", {.try_other_servers = false});
  EXPECT_EQ(bed.await<zk::ChangeBatch>([&](auto done) { feed.next(std::move(done)); }).error().code,
            zk::Code::unimplemented);
  EXPECT_EQ(client.attempts().size(), 1U);
}

TEST_F(FeedTest, a_cache_reads_only_what_has_changed_after_a_reconnect) {
  const auto cache = open_cache();
  change_while_cut_off();
  expect_changes_in(*cache);
  EXPECT_EQ(cache->statistics().resumes, 1U);
  EXPECT_LT(client.requests(), 20U);
}

TEST_F(FeedTest, a_cache_reloads_after_a_gap) {
  const auto cache = open_cache();
  change_while_cut_off();
  bed.lose_history();
  expect_changes_in(*cache);
  EXPECT_EQ(cache->statistics().resumes, 0U);
  EXPECT_GT(client.requests(), 100U);
}

}  // namespace
}  // namespace quorate::client::recipes
