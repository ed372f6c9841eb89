#include <gtest/gtest.h>
#include <set>

#include "zookeeper/client/recipes/queues/queue_consumer.hpp"
#include "zookeeper/client/recipes/queues/queue_producer.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

struct QueueWorker {
  explicit QueueWorker(testing::TestClient& owner, std::uint32_t max_attempts = 0, const std::string& path = "/q",
                       RetryDelay delay = {})
      : client(owner),
        queue(owner.session(), path, max_attempts,
              {.on_lost = [this](const HoldLoss& loss) { losses.push_back(loss); }}, delay) {}

  void take(Blocking blocking = Blocking::yes) {
    result.reset();
    queue.take(blocking, [this](zk::Result<std::optional<ClaimedItem>> taken) { result = std::move(taken); });
  }
  [[nodiscard]] const ClaimedItem& item() const { return result.value().value().value(); }

  testing::TestClient& client;
  std::optional<zk::Result<std::optional<ClaimedItem>>> result;
  std::vector<HoldLoss> losses;
  QueueConsumer queue;
};

class QueueTest : public ::testing::Test {
 protected:
  zk::Result<std::string> put(const std::string& data, std::uint32_t priority = 100) {
    return bed.await<std::string>([&](auto done) { producer.put(source.scope(), data, priority, std::move(done)); });
  }
  // The data of the item that a pending take() gets.
  std::string gets(QueueWorker& worker) {
    const bool has_ended = bed.run_until([&] { return worker.result.has_value(); });
    return has_ended && *worker.result && **worker.result ? worker.item().data : "nothing";
  }
  std::string take(QueueWorker& worker, Blocking blocking = Blocking::yes) {
    worker.take(blocking);
    return gets(worker);
  }
  zk::Result<void> complete(QueueWorker& worker, const std::vector<zk::Op>& also = {}) {
    return bed.await<void>([&](auto done) { worker.queue.complete(also, std::move(done)); });
  }

  testing::Testbed bed;
  testing::TestClient& source = bed.connect();
  QueueProducer producer{"/q"};
  QueueWorker a{bed.connect()};
  QueueWorker b{bed.connect()};
};

TEST_F(QueueTest, ItemsGoByPriorityAndArrivalInKazoosLayout) {
  EXPECT_EQ(put("first").value(), "entry-100-0000000000");
  EXPECT_EQ(put("second").value(), "entry-100-0000000001");
  EXPECT_EQ(put("urgent", 7).value(), "entry-007-0000000002");
  EXPECT_EQ(take(a), "urgent");
  EXPECT_EQ(take(b), "first");
  EXPECT_EQ(a.item().claim.path, "/q/taken/entry-007-0000000002");
  EXPECT_EQ(bed.await<std::size_t>([&](auto done) { producer.size(source.scope(), std::move(done)); }).value(), 3U);
  EXPECT_TRUE(complete(a));
  EXPECT_EQ(complete(a).error().code, zk::Code::invalid_state);
  EXPECT_TRUE(bed.await<void>([&](auto done) { b.queue.release(std::move(done)); }));
  EXPECT_EQ(take(a), "first");
  EXPECT_EQ(take(b, Blocking::no), "second");
  EXPECT_TRUE(complete(b));
  EXPECT_EQ(take(b, Blocking::no), "nothing");
  EXPECT_TRUE(b.result->has_value());
}

// RECIPE-09
TEST_F(QueueTest, AProducerTenTimesAsFastLosesNothingWhileConsumersDie) {
  std::multiset<std::string> done;
  for (int round = 0; round < 60; ++round) {
    for (int count = 0; round < 5 && count < 10; ++count) {
      ASSERT_TRUE(put(std::to_string(round * 10 + count)));
    }
    const std::string data = take(a, Blocking::no);
    if (round % 6 == 0) {
      a.client.expire();
      EXPECT_EQ(complete(a).error().code, zk::Code::lost);
    } else if (complete(a)) {
      done.insert(data);
    }
  }
  EXPECT_EQ(done.size(), 50U);
  EXPECT_EQ(std::set<std::string>(done.begin(), done.end()).size(), 50U);
  EXPECT_TRUE(bed.children("/q/entries").empty());
}

// T-16, T-04, T-05
TEST_F(QueueTest, TheItemOfASilentConsumerIsDeliveredAgainAfterItsDeadline) {
  ASSERT_TRUE(put("x"));
  ASSERT_EQ(take(a), "x");
  a.client.black_hole();
  ASSERT_EQ(take(b), "x");
  EXPECT_LT(a.losses.at(0).deadline.end_at, bed.now());
  EXPECT_GT(b.item().claim.fence, a.item().claim.fence);
  a.client.restore();
  EXPECT_EQ(complete(a).error().code, zk::Code::lost);
  EXPECT_TRUE(b.queue.held());
  EXPECT_TRUE(complete(b));
}

// T-16
TEST_F(QueueTest, AnItemThatAlwaysFailsIsSetAside) {
  QueueWorker counting(a.client, 2);
  ASSERT_TRUE(put("poison", 5) && put("good"));
  ASSERT_EQ(take(counting), "poison");
  EXPECT_EQ(counting.item().attempt, 1U);
  counting.client.expire();  // The claim of a consumer that died counts too.
  bed.advance(zk::Duration(2000));
  counting.queue.release();
  ASSERT_EQ(take(counting), "poison");
  EXPECT_EQ(counting.item().attempt, 2U);
  EXPECT_TRUE(bed.await<void>([&](auto done) { counting.queue.release(std::move(done)); }));
  // The first multi fails because the parent is missing. Lose the reply to the second, which moves the item (T-12).
  counting.client.drop_reply(wire::Opcode::multi, 1);
  EXPECT_EQ(take(counting), "good");
  EXPECT_EQ(bed.children("/q/failed/entries"), std::vector<std::string>{"entry-005-0000000000"});
  QueueWorker failed(b.client, 0, "/q/failed");
  EXPECT_EQ(take(failed), "poison");
}

// T-02, T-12
TEST_F(QueueTest, LostRepliesNeitherAddNorCompleteTwice) {
  bed.create("/q/taken");
  bed.create("/done");
  ASSERT_TRUE(put("x"));
  source.drop_reply(wire::Opcode::multi);
  EXPECT_EQ(put("y").error().outcome, zk::Outcome::unknown);
  EXPECT_EQ(bed.children("/q/entries").size(), 2U);
  a.client.drop_reply(wire::Opcode::multi);
  EXPECT_EQ(take(a), "x");
  b.client.drop_request(wire::Opcode::multi);
  EXPECT_EQ(take(b), "y");
  a.client.drop_reply(wire::Opcode::multi);
  b.client.drop_request(wire::Opcode::multi);
  EXPECT_TRUE(complete(a, {zk::Op::set("/done", "")}));
  EXPECT_TRUE(complete(b, {zk::Op::set("/done", "")}));
  EXPECT_EQ(bed.get("/done")->stat.version, 2);
  EXPECT_TRUE(bed.children("/q/entries").empty() && bed.children("/q/taken").empty());
}

// T-07, T-03
TEST_F(QueueTest, AFailedOperationOfTheCallerGivesTheItemBack) {
  ASSERT_TRUE(put("x"));
  ASSERT_EQ(take(a), "x");
  a.client.drop_request(wire::Opcode::multi, 1);
  const zk::Error error = complete(a, {zk::Op::check("/"), zk::Op::remove("/missing")}).error();
  EXPECT_EQ(error.code, zk::Code::no_node);
  EXPECT_EQ(error.failed_operation, 1U);
  EXPECT_EQ(take(b), "x");
}

// T-24
TEST_F(QueueTest, AConsumerWhoseClaimWasDeletedLeavesTheNextClaimAlone) {
  ASSERT_TRUE(put("x"));
  ASSERT_EQ(take(a), "x");
  a.client.cut();
  bed.remove(a.item().claim.path);
  ASSERT_EQ(take(b), "x");
  a.client.restore();
  ASSERT_TRUE(bed.run_until([&] { return !a.losses.empty(); }));
  EXPECT_EQ(a.losses[0].reason, zk::Loss::Reason::znode_deleted);
  EXPECT_EQ(complete(a).error().code, zk::Code::lost);
  bed.advance(zk::Duration(1000));
  EXPECT_TRUE(b.queue.held());
}

// T-20
TEST_F(QueueTest, AnItemCanBeCompletedAfterTheDeadlineWhileTheClaimStands) {
  ASSERT_TRUE(put("x"));
  ASSERT_EQ(take(a), "x");
  a.client.pause();
  bed.advance(zk::Duration(5500));
  a.client.restore();
  bed.settle();
  EXPECT_EQ(a.losses.at(0).reason, zk::Loss::Reason::deadline);
  EXPECT_TRUE(complete(a));
}

// T-09, T-06
TEST_F(QueueTest, AWaiterGetsWhatCameWhileItWasAwayAndACancelledOneGetsNothing) {
  a.take();
  b.take();
  bed.settle();
  b.queue.release();
  EXPECT_EQ(b.result.value().error().code, zk::Code::cancelled);
  a.client.cut();
  ASSERT_TRUE(put("x"));
  a.client.restore();
  EXPECT_EQ(gets(a), "x");
  b.take();
  bed.settle();
  b.client.expire();
  ASSERT_TRUE(put("y"));
  EXPECT_EQ(gets(b), "y");
}

// T-17
TEST_F(QueueTest, ALongQueueIsNotListedForEachItemAndOneBeyondTheReplyLimitIsAnError) {
  for (int count = 0; count < 1100; ++count) {
    producer.put(source.scope(), "x", 100, [](const zk::Result<std::string>&) {});
  }
  bed.settle();
  for (int count = 0; count < 20; ++count) {
    ASSERT_EQ(take(a), "x");
    ASSERT_TRUE(complete(a));
  }
  EXPECT_EQ(a.client.requests(wire::Opcode::get_children2), 2U);
  zk::Options options = testing::Testbed::default_options();
  options.max_reply_bytes = 16'384;
  QueueWorker small(bed.connect(options));
  EXPECT_EQ(take(small), "nothing");
  EXPECT_EQ(small.result.value().error().code, zk::Code::reply_too_large);
  EXPECT_EQ(small.client.attempts().size(), 1U);
}

// T-08
TEST_F(QueueTest, AWornQueueRefusesItemsUntilItIsEmpty) {
  producer = QueueProducer("/q", {.renew_at = 1, .refuse_at = 2});
  ASSERT_TRUE(put("x") && put("y"));
  EXPECT_EQ(put("z").error().code, zk::Code::limit_reached);
  ASSERT_TRUE(take(a) == "x" && complete(a) && take(a) == "y" && complete(a));
  a.take();
  bed.settle();
  EXPECT_EQ(put("z").value(), "entry-100-0000000000");
  EXPECT_EQ(gets(a), "z");
}

// T-26
TEST_F(QueueTest, APreparedItemIsAddedOnlyWithItsMulti) {
  producer = QueueProducer("/q", {.renew_at = 1, .refuse_at = 2});
  const auto prepare = [&](const std::string& data) {
    return bed.await<zk::Op>([&](auto done) { producer.prepare_put(source.scope(), data, 7, std::move(done)); });
  };
  const auto add_with = [&](const std::string& data, const zk::Op& other) {
    const zk::Op item = prepare(data).value();
    return bed.await<std::vector<zk::OpResult>>(
        [&](auto done) { source.scope().multi({item, other}, std::move(done)); });
  };
  EXPECT_EQ(add_with("lost", zk::Op::check("/missing")).error().code, zk::Code::no_node);
  EXPECT_EQ(add_with("x", zk::Op::create("/one")).value().front().path, "/q/entries/entry-007-0000000000");
  ASSERT_TRUE(add_with("y", zk::Op::check("/one")));
  EXPECT_EQ(prepare("z").error().code, zk::Code::limit_reached);
  ASSERT_TRUE(take(a) == "x" && complete(a) && take(a) == "y" && complete(a));
  EXPECT_EQ(add_with("z", zk::Op::check("/one")).value().front().path, "/q/entries/entry-007-0000000000");
}

TEST_F(QueueTest, BadItemsAreRefused) {
  EXPECT_EQ(put("x", 1000).error().code, zk::Code::bad_arguments);
  EXPECT_EQ(put(std::string(0xFFFFF - 500, 'x')).error().code, zk::Code::bad_arguments);
}

// T-27
class QueueRetryTest : public QueueTest {
 protected:
  static constexpr RetryDelay delay{.first = zk::Duration(1000), .longest = zk::Duration(5000)};

  void release(QueueWorker& worker) {
    EXPECT_TRUE(bed.await<void>([&](auto done) { worker.queue.release(std::move(done)); }));
  }
  // How long the worker has to wait for the item "x", to the nearest second.
  std::int64_t seconds_to_take(QueueWorker& worker) {
    const MonoTime start = bed.now();
    EXPECT_EQ(take(worker), "x");
    return (elapsed_us(start, bed.now()) + 500'000) / 1'000'000;
  }

  QueueWorker first{a.client, 0, "/q", delay};
  QueueWorker second{b.client, 0, "/q", delay};
};

TEST_F(QueueRetryTest, TheDelayDoublesUpToItsLimitWhoeverTakesTheItem) {
  ASSERT_TRUE(put("x"));
  std::uint32_t attempt = 0;
  for (const int seconds : {0, 1, 2, 4, 5, 5}) {
    QueueWorker fresh(bed.connect(), 0, "/q", delay);
    EXPECT_EQ(seconds_to_take(fresh), seconds);
    EXPECT_EQ(fresh.item().attempt, ++attempt);
    EXPECT_LE(fresh.client.requests(wire::Opcode::multi), 2U);  // It does not poll the leader's clock.
    EXPECT_TRUE(bed.children("/q/delayed").empty());
    bed.advance(zk::Duration(6000));  // The time spent on the work is no part of the delay.
    release(fresh);
  }
}

TEST_F(QueueRetryTest, OtherItemsGoFirstUntilTheFailedOneIsDue) {
  ASSERT_TRUE(put("x") && put("y") && take(first) == "x");
  release(first);
  ASSERT_TRUE(take(second) == "y" && complete(second));
  EXPECT_EQ(take(second, Blocking::no), "nothing");
  second.take();
  bed.settle();
  ASSERT_TRUE(put("new"));
  EXPECT_EQ(gets(second), "new");
  ASSERT_TRUE(put("last"));
  bed.advance(zk::Duration(1100));
  EXPECT_EQ(take(first, Blocking::no), "x");
}

TEST_F(QueueRetryTest, TheDelayRunsWhileNoConsumerLooks) {
  ASSERT_TRUE(put("x") && take(first) == "x");
  release(first);
  bed.advance(zk::Duration(1100));
  EXPECT_EQ(take(second, Blocking::no), "x");
}

TEST_F(QueueRetryTest, AWaiterDelaysTheItemOfAConsumerThatDied) {
  ASSERT_TRUE(put("x") && take(first) == "x");
  second.take();
  bed.advance(zk::Duration(3000));
  first.client.expire();
  bed.advance(zk::Duration(900));
  EXPECT_FALSE(second.result);
  bed.advance(zk::Duration(200));
  EXPECT_TRUE(second.queue.held());
}

TEST_F(QueueRetryTest, ALostReplyAtAnyStepKeepsTheDelay) {
  for (std::size_t step = 0; step < 4; ++step) {
    ASSERT_TRUE(put("x") && take(first) == "x");
    ASSERT_FALSE(complete(first, {zk::Op::check("/missing")}));
    second.client.drop_reply(wire::Opcode::multi, step);
    EXPECT_GE(seconds_to_take(second), 1);
    EXPECT_EQ(second.item().attempt, 2U);
    EXPECT_TRUE(complete(second));
  }
}

TEST_F(QueueRetryTest, AConsumerWithoutADelayDoesNotWaitAndItsMarkerIsCleanedUp) {
  ASSERT_TRUE(put("x") && take(first) == "x");
  release(first);
  ASSERT_TRUE(take(b, Blocking::no) == "x" && complete(b));
  EXPECT_EQ(bed.children("/q/delayed").size(), 1U);
  EXPECT_EQ(take(second, Blocking::no), "nothing");
  EXPECT_TRUE(bed.children("/q/delayed").empty());
}

TEST_F(QueueRetryTest, AnItemIsSetAsideWithoutADelayAfterItsLastAttempt) {
  QueueWorker limited(a.client, 2, "/q", delay);
  ASSERT_TRUE(put("x"));
  for (const int seconds : {0, 1}) {
    EXPECT_EQ(seconds_to_take(limited), seconds);
    release(limited);
  }
  EXPECT_EQ(take(limited, Blocking::no), "nothing");
  EXPECT_EQ(bed.children("/q/failed/entries").size(), 1U);
}

// T-13
TEST_F(QueueRetryTest, NeitherAWrongClockNorAStrayZnodeParksAnItem) {
  const std::string name = put("x").value();
  bed.set("/q/entries/" + name, "x");
  for (const char* suffix : {"@1@9223372036854775807", "@2147483647@0", "@1@-9223372036854775808", "@@", ""}) {
    bed.create("/q/delayed/" + name + suffix);
  }
  EXPECT_EQ(take(first, Blocking::no), "x");
}

TEST_F(QueueRetryTest, BadDelaysAreRefused) {
  for (const auto& [first_ms, longest_ms] : {std::pair(-1, 5), std::pair(6, 5), std::pair(1, 604'800'001)}) {
    QueueWorker worker(a.client, 0, "/q", {.first = zk::Duration(first_ms), .longest = zk::Duration(longest_ms)});
    worker.take();
    EXPECT_EQ(worker.result.value().error().code, zk::Code::bad_arguments);
  }
}

}  // namespace
}  // namespace quorate::client::recipes
