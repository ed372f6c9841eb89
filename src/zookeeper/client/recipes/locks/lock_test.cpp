#include "zookeeper/client/recipes/locks/lock.hpp"

#include <algorithm>
#include <deque>
#include <gtest/gtest.h>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/locks/contenders.hpp"
#include "zookeeper/client/testing/contender.hpp"

namespace quorate::client::recipes {
namespace {

using testing::Contender;
using testing::line_up;
using wire::Opcode;

class LockTest : public ::testing::Test {
 protected:
  [[nodiscard]] bool gets(const Contender& contender) {
    return bed.run_until([&] { return contender.holds(); });
  }
  [[nodiscard]] bool empties() {
    return bed.run_until([&] { return bed.children("/l").empty(); }, zk::Duration(3000));
  }

  testing::Testbed bed;
  Contender a{bed.connect(), "/l", LockKind::mutex, {.identifier = "a"}};
  Contender b{bed.connect(), "/l", LockKind::mutex, {.identifier = "b"}};
  Contender c{bed.connect(), "/l", LockKind::mutex, {.identifier = "c"}};
};

TEST_F(LockTest, WritesABareAndANamedZnodeInOneTransaction) {
  line_up(bed, a);
  const std::vector<std::string> names = bed.children("/l");
  ASSERT_EQ(names.size(), 2U);
  EXPECT_EQ(names[0], "0000000000");
  EXPECT_TRUE(names[1].starts_with("q_" + hex_digits(static_cast<std::uint64_t>(a.client.session().id())) + "_"));
  EXPECT_EQ(names[1].substr(2 + 16 + 1 + 32), "__lock__0000000001");
  EXPECT_EQ(a.grant().path, "/l/" + names[1]);
  for (const std::string& name : names) {
    EXPECT_EQ(bed.get("/l/" + name)->bytes, "a");
    EXPECT_EQ(bed.get("/l/" + name)->stat.czxid, a.grant().fence);
  }
  EXPECT_TRUE(bed.await<void>([&](auto done) { a.lock->release(std::move(done)); }));
  EXPECT_TRUE(bed.children("/l").empty());
  EXPECT_TRUE(a.losses.empty());
}

// LOCK-01, G-1, G-6
TEST_F(LockTest, FiftyContendersHoldOneAtATimeInOrderOfArrival) {
  std::deque<Contender> line;
  for (int count = 0; count < 50; ++count) {
    line_up(bed, line.emplace_back(bed.connect(), "/l"));
  }
  std::int64_t fence = 0;
  for (Contender& next : line) {
    ASSERT_TRUE(next.holds());
    EXPECT_EQ(std::ranges::count_if(line, &Contender::holds), 1);
    EXPECT_GT(next.grant().fence, fence);
    fence = next.grant().fence;
    next.lock->release();
    bed.settle();
  }
  EXPECT_TRUE(bed.children("/l").empty());
}

// LOCK-02, T-21
TEST_F(LockTest, TheDeathOfAWaiterWakesOnlyTheNextAndGrantsNothing) {
  Contender d(bed.connect(), "/l");
  line_up(bed, a, b, c, d);
  b.client.cut();
  b.client.expire();
  bed.settle();
  EXPECT_EQ(c.client.events(), 1U);
  EXPECT_EQ(a.client.events() + d.client.events(), 0U);
  EXPECT_FALSE(c.result);
  a.lock->release();
  bed.settle();
  EXPECT_TRUE(c.holds());
  EXPECT_FALSE(d.result);
}

// LOCK-03, T-01: of 100 contenders one holds and 99 wait.
TEST_F(LockTest, AReleaseWakesOneWaiterWhereWatchingTheHolderWakesAll) {
  std::deque<Contender> line;
  for (int count = 0; count < 100; ++count) {
    line_up(bed, line.emplace_back(bed.connect(), "/l"));
  }
  const auto events_of_release = [&](Contender& holder) {
    std::ranges::for_each(line, [](Contender& each) { each.client.reset_counts(); });
    holder.lock->release();
    bed.settle();
    std::size_t events = 0;
    std::ranges::for_each(line, [&](const Contender& each) { events += each.client.events(); });
    return events;
  };
  for (std::size_t at = 0; at + 1 < line.size(); ++at) {
    ASSERT_EQ(events_of_release(line[at]), 1U);
  }
  // The herd variant: the other 99 watch the holder.
  for (std::size_t at = 0; at + 1 < line.size(); ++at) {
    line[at].client.scope().watch_exists(line.back().grant().path, [](const zk::Event&) {}, {});
  }
  bed.settle();
  EXPECT_EQ(events_of_release(line.back()), 99U);
}

// LOCK-04, T-04, G-2
TEST_F(LockTest, ASilentHolderStopsByItsOwnClockBeforeTheNextOneHolds) {
  line_up(bed, a, b);
  const MonoTime granted = bed.now();
  a.client.black_hole();
  ASSERT_TRUE(gets(b));
  ASSERT_EQ(a.losses.size(), 1U);
  EXPECT_EQ(a.losses[0].reason, zk::Loss::Reason::deadline);
  EXPECT_EQ(a.lost_at, after_ms(granted, 5000));
  EXPECT_EQ(a.losses[0].deadline.end_at, after_us(granted, 6'666'666));
  EXPECT_LT(a.losses[0].deadline.end_at, bed.now());
  EXPECT_LE(bed.now(), after_ms(granted, 12'500));
  EXPECT_EQ(a.warnings.size(), 1U);
}

// G-2, T-22
TEST_F(LockTest, AHolderSyncsSixTimesATimeoutAndReportsEachDeadline) {
  line_up(bed, a);
  a.client.reset_counts();
  bed.advance(zk::Duration(30'100));
  EXPECT_EQ(a.client.requests(Opcode::sync), 18U);
  EXPECT_EQ(a.deadlines.size(), 18U);
  EXPECT_EQ(a.lock->held().value().deadline, a.deadlines.back());
  EXPECT_TRUE(a.warnings.empty());
}

// G-2, G-5. The waits end at every point between two pings.
TEST_F(LockTest, AHolderThatHasWaitedIsNotWarnedAndKeepsItsMargin) {
  for (std::int64_t wait_ms = 3400; wait_ms < 6800; wait_ms += 200) {
    Contender waiter(bed.connect(), "/l");
    line_up(bed, a, waiter);
    bed.advance(zk::Duration(wait_ms));
    a.lock->release();
    ASSERT_TRUE(gets(waiter));
    for (int step = 0; step < 50; ++step) {
      bed.advance(zk::Duration(100));
      ASSERT_GE(waiter.lock->held().value().deadline.stop_at, after_ms(bed.now(), 2400)) << wait_ms;
    }
    EXPECT_TRUE(waiter.warnings.empty()) << wait_ms;
    waiter.lock->release();
    ASSERT_TRUE(empties());
  }
}

// G-2
TEST_F(LockTest, TheDeadlineCountsFromTheSendingOfASyncAndNotFromItsAnswer) {
  line_up(bed, a);
  const MonoTime granted = bed.now();
  a.client.hold_replies();
  bed.advance(zk::Duration(3000));
  a.client.restore();
  bed.settle();
  ASSERT_EQ(a.deadlines.size(), 1U);
  EXPECT_GE(a.deadlines[0].stop_at, after_ms(granted, 1666 + 5000));
  EXPECT_LE(a.deadlines[0].stop_at, after_ms(granted, 1667 + 5000));
}

// T-22
TEST_F(LockTest, AnsweredReadsDoNotMoveTheDeadline) {
  line_up(bed, a);
  bed.advance(zk::Duration(1000));
  EXPECT_TRUE(bed.await<zk::Data>([&](auto done) { a.client.scope().get("/l", std::move(done)); }));
  EXPECT_EQ(a.lock->held().value().deadline, a.grant().deadline);
}

// T-22, G-5
TEST_F(LockTest, AHolderLeavesAServerThatDoesNotAnswerItsSync) {
  zk::Options options = testing::Testbed::default_options();
  options.servers = "s1:2181,s2:2181";
  Contender holder(bed.connect(options), "/l");
  line_up(bed, holder);
  holder.client.hold_replies();
  bed.advance(zk::Duration(3500));
  EXPECT_GE(holder.client.attempts().size(), 2U);
  holder.client.restore();
  bed.advance(zk::Duration(20'000));
  EXPECT_TRUE(holder.holds());
}

// T-23
TEST_F(LockTest, TheGrantedTimeoutCounts) {
  zk::Options options = testing::Testbed::default_options();
  options.session_timeout = zk::Duration(600'000);
  Contender holder(bed.connect(options), "/l");
  line_up(bed, holder);
  EXPECT_EQ(holder.grant().deadline.stop_at, after_ms(bed.now(), 20'000));
}

// T-20, G-2
TEST_F(LockTest, ALossAfterAPauseIsFinalAndKeepsOthersOutUntilTheRelease) {
  line_up(bed, a, b);
  a.client.pause();
  bed.advance(zk::Duration(5500));
  a.client.restore();
  bed.advance(zk::Duration(30'000));
  ASSERT_EQ(a.losses.size(), 1U);
  EXPECT_FALSE(a.holds());
  EXPECT_TRUE(a.deadlines.empty());
  EXPECT_FALSE(b.result);
  a.acquire();
  EXPECT_EQ(a.error(), zk::Code::invalid_state);
  a.lock->release();
  EXPECT_TRUE(gets(b));
}

// T-20
TEST_F(LockTest, APauseThatComesNearTheDeadlineGivesAWarning) {
  line_up(bed, a);
  a.client.pause();
  bed.advance(zk::Duration(4000));
  a.client.restore();
  bed.advance(zk::Duration(10'000));
  EXPECT_EQ(a.warnings.size(), 1U);
  EXPECT_TRUE(a.holds());
}

// The follower that answers the sync may be cut off before it reports the session. The leader then counts the timeout
// from before the pause (G-2).
TEST_F(LockTest, ASyncJustAfterAPauseExtendsTheDeadlineOnlyToWhatTheLeaderKnows) {
  line_up(bed, a);
  const MonoTime last_sent = bed.now();
  a.client.pause();
  bed.advance(zk::Duration(4500));
  a.client.restore();
  bed.advance(zk::Duration(100));
  ASSERT_FALSE(a.deadlines.empty());
  EXPECT_LT(a.deadlines.back().end_at, after_ms(last_sent, 10'000));
  bed.advance(zk::Duration(2000));
  EXPECT_GT(a.deadlines.back().end_at, after_ms(last_sent, 12'000));
}

// After the pause a sync is not enough, because it is answered even if the leader is about to expire the session
// (T-20).
TEST_F(LockTest, AWaiterThatWasPausedForMostOfItsTimeoutResumesItsSessionBeforeItHolds) {
  line_up(bed, a, b);
  b.client.pause();
  a.lock->release();
  bed.advance(zk::Duration(9000));
  b.client.restore();
  ASSERT_TRUE(gets(b));
  EXPECT_EQ(b.client.attempts().size(), 2U);
}

// LOCK-05, T-07
TEST_F(LockTest, AHolderThatWasPausedPastItsSessionIsRefusedByItsFence) {
  bed.create("/resource");
  line_up(bed, a, b);
  const zk::Grant stale{.fence = a.grant().fence, .path = a.grant().path};
  const auto write = [&](Contender& writer, std::vector<zk::Op> operations) {
    operations.push_back(zk::Op::set("/resource", "x"));
    return bed.await<std::vector<zk::OpResult>>(
        [&](auto done) { writer.client.scope().multi(operations, std::move(done)); });
  };
  EXPECT_TRUE(write(a, {stale.check()}));
  a.client.pause();
  ASSERT_TRUE(gets(b));
  a.client.restore();
  bed.advance(zk::Duration(2000));
  EXPECT_GT(b.grant().fence, stale.fence);
  EXPECT_TRUE(write(a, {})) << "without the fence there are two writers";
  EXPECT_EQ(write(a, {stale.check()}).error().code, zk::Code::no_node);
  EXPECT_TRUE(write(b, {zk::Grant{.path = b.grant().path}.check()}));
}

// G-5, T-09
TEST_F(LockTest, BrokenConnectionsCostNeitherTheLockNorAPlace) {
  line_up(bed, a, b, c);
  a.client.cut();
  b.client.cut();
  bed.advance(zk::Duration(3000));
  a.client.restore();
  bed.advance(zk::Duration(1500));
  EXPECT_TRUE(a.holds());
  a.lock->release();
  bed.settle();
  b.client.restore();
  EXPECT_TRUE(gets(b));
  EXPECT_FALSE(c.result);
}

// T-02, T-11
TEST_F(LockTest, ACreateWithoutAReplyIsFoundOrRepeated) {
  bed.create("/l");
  a.client.drop_reply(Opcode::multi);
  a.acquire();
  ASSERT_TRUE(gets(a));
  EXPECT_EQ(a.client.requests(Opcode::multi), 1U);
  EXPECT_EQ(a.client.requests(Opcode::sync), 2U);
  b.client.drop_request(Opcode::multi);
  b.acquire();
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(bed.children("/l").size(), 4U);
  a.lock->release();
  EXPECT_TRUE(gets(b));
}

// T-03, T-12
TEST_F(LockTest, CleanUpOutlivesTheObjectAndTheConnection) {
  line_up(bed, a, b, c);
  a.client.drop_request(Opcode::multi);
  a.lock.reset();
  b.client.cut();
  b.lock->give_up({.code = zk::Code::deadline_exceeded});
  EXPECT_EQ(b.error(), zk::Code::deadline_exceeded);
  bed.advance(zk::Duration(3000));
  EXPECT_FALSE(c.result);
  b.client.restore();
  ASSERT_TRUE(gets(c));
  c.client.drop_reply(Opcode::multi);
  EXPECT_TRUE(bed.await<void>([&](auto done) { c.lock->release(std::move(done)); }));
  EXPECT_TRUE(bed.children("/l").empty());
}

// T-03, T-06
TEST_F(LockTest, AnAttemptThatIsCancelledBeforeItsReplyLeavesNothingAndDoesNotReachTheNext) {
  line_up(bed, a);
  b.client.hold_replies();
  line_up(bed, b);
  b.lock->release();
  EXPECT_EQ(b.error(), zk::Code::cancelled);
  b.acquire();
  b.client.restore();
  bed.settle();
  EXPECT_EQ(bed.children("/l").size(), 4U);
  EXPECT_FALSE(b.result);
  a.lock->release();
  ASSERT_TRUE(gets(b));
  EXPECT_TRUE(b.grant().path.ends_with("0000000005"));
}

// T-05
TEST_F(LockTest, TheZnodesOfAnEarlierProcessWithTheSameIdentifierAreNotOurs) {
  line_up(bed, a);
  a.client.black_hole();
  Contender again(bed.connect(), "/l", LockKind::mutex, {.identifier = "a"});
  again.client.drop_request(Opcode::multi);
  again.acquire();
  ASSERT_TRUE(gets(again));
  EXPECT_FALSE(bed.exists(a.grant().path));
  EXPECT_GT(again.grant().fence, a.grant().fence);
}

// T-05
TEST_F(LockTest, AWaiterJoinsAgainInANewSessionOrFailsWithoutOne) {
  zk::Options options = testing::Testbed::default_options();
  options.renew_session = false;
  Contender once(bed.connect(options), "/l");
  line_up(bed, a, b, once, c);
  b.client.expire();
  once.client.expire();
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(once.error(), zk::Code::session_expired);
  a.client.expire();
  ASSERT_TRUE(gets(c));
  c.lock->release();
  ASSERT_TRUE(gets(b));
  EXPECT_EQ(b.grant().session_id, b.client.session().id());
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(a.losses.at(0).reason, zk::Loss::Reason::session_ended);
}

// T-10
TEST_F(LockTest, APredecessorThatGoesBeforeTheWatchIsSetIsNotWaitedFor) {
  line_up(bed, a);
  b.client.drop_request(Opcode::exists);
  b.acquire();
  ASSERT_TRUE(bed.run_until([&] { return b.client.requests(Opcode::get_children2) == 1; }));
  b.client.cut();
  a.lock->release();
  bed.settle();
  b.client.restore();
  EXPECT_TRUE(gets(b));
  EXPECT_EQ(b.client.events(), 0U);
}

// T-24, G-8
TEST_F(LockTest, EitherDeletedZnodeIsALossAndTheOtherIsStillReleased) {
  for (const std::size_t which : {0U, 1U}) {
    line_up(bed, a);
    bed.set(a.grant().path, "no loss");
    EXPECT_TRUE(a.holds());
    bed.remove("/l/" + bed.children("/l").at(which));
    ASSERT_EQ(a.losses.size(), which + 1);
    EXPECT_EQ(a.losses.back().reason, zk::Loss::Reason::znode_deleted);
    a.lock->release();
    EXPECT_TRUE(empties());
  }
}

// T-24
TEST_F(LockTest, AWaiterWhoseZnodeWasDeletedJoinsAgain) {
  line_up(bed, a, b);
  bed.remove("/l/0000000002");
  a.lock->release();
  ASSERT_TRUE(gets(b));
  bed.advance(zk::Duration(100));
  EXPECT_EQ(bed.children("/l").size(), 2U);
}

// T-24, T-08, G-6
TEST_F(LockTest, TheFenceRisesAndAReusedBareNameIsLeftAloneWhenTheParentIsMadeAnew) {
  Contender neighbour(a.client, "/l");
  line_up(bed, a);
  for (const std::string& name : bed.children("/l")) {
    bed.remove("/l/" + name);
  }
  ASSERT_TRUE(bed.run_until([&] { return !bed.exists("/l"); }));
  line_up(bed, neighbour);
  EXPECT_TRUE(neighbour.grant().path.ends_with("0000000001"));
  EXPECT_GT(neighbour.grant().fence, a.grant().fence);
  EXPECT_TRUE(bed.await<void>([&](auto done) { a.lock->release(std::move(done)); }));
  EXPECT_TRUE(neighbour.holds());
}

// T-08
TEST_F(LockTest, AWornParentIsRenewedWhenEmptyAndRefusedAtItsEnd) {
  const LockSettings worn{.limits = {.renew_at = 3, .refuse_at = 5}};
  Contender second(b.client, "/l", LockKind::mutex, worn);
  Contender third(c.client, "/l", LockKind::mutex, worn);
  line_up(bed, a, second, third);
  EXPECT_EQ(third.error(), zk::Code::limit_reached);
  a.lock->release();
  ASSERT_TRUE(gets(second));
  second.lock->release();
  bed.settle();
  EXPECT_EQ(bed.get("/l").value().stat.cversion, 0);
  line_up(bed, third);
  EXPECT_TRUE(third.holds());
}

TEST_F(LockTest, ATryDoesNotWaitAndLeavesNothing) {
  a.acquire(Blocking::no);
  ASSERT_TRUE(gets(a));
  b.acquire(Blocking::no);
  bed.settle();
  EXPECT_TRUE(b.was_refused());
  EXPECT_EQ(bed.children("/l").size(), 2U);
}

TEST_F(LockTest, BadPathsAndClosedSessionsAreErrors) {
  for (const char* path : {"", "l", "/l/", "/a//b"}) {
    Contender bad(a.client, path);
    line_up(bed, bad);
    EXPECT_EQ(bad.error(), zk::Code::bad_arguments) << path;
  }
  line_up(bed, a, b);
  b.client.session().close();
  a.client.session().close();
  bed.settle();
  EXPECT_EQ(b.error(), zk::Code::closed);
  EXPECT_EQ(a.losses.size(), 1U);
}

TEST_F(LockTest, ForeignContendersCountByTheirNumberAndOtherChildrenDoNot) {
  bed.create("/l/notes");
  for (const char* prefix : {"zz__lock__", "_c_1-lock-", "_c_1-latch-", "_c_1-__READ__", "unknown", ""}) {
    const std::string other = bed.create(std::string("/l/") + prefix, "", zk::CreateMode::ephemeral_sequential);
    line_up(bed, a);
    EXPECT_FALSE(a.result) << prefix;
    bed.remove(other);
    EXPECT_TRUE(a.holds()) << prefix;
    a.lock->release();
    bed.settle();
  }
}

// T-01
TEST_F(LockTest, ReadersShareAndNobodyOvertakes) {
  Contender writer(a.client, "/l", LockKind::writer);
  Contender first(b.client, "/l", LockKind::reader);
  Contender second(c.client, "/l", LockKind::reader);
  Contender next_writer(bed.connect(), "/l", LockKind::writer);
  Contender late(bed.connect(), "/l", LockKind::reader);
  bed.create("/l");
  writer.client.drop_reply(Opcode::multi);  // Loses the reply to the multi that creates a writer's three znodes (T-02).
  writer.acquire();
  ASSERT_TRUE(gets(writer));
  EXPECT_TRUE(bed.children("/l").at(1).ends_with("__WRIT__0000000002"));
  line_up(bed, first, second, next_writer, late);
  EXPECT_FALSE(first.result);
  writer.lock->release();
  bed.settle();
  EXPECT_TRUE(first.holds() && second.holds());
  EXPECT_EQ(next_writer.client.events() + late.client.events(), 0U);
  second.lock->release();
  bed.settle();
  EXPECT_FALSE(next_writer.result);  // T-21.
  first.lock->release();
  bed.settle();
  EXPECT_TRUE(next_writer.holds());
  EXPECT_FALSE(late.result);
  next_writer.lock->release();
  EXPECT_TRUE(gets(late));
  EXPECT_EQ(bed.children("/l").size(), 2U);
}

// G-10
TEST_F(LockTest, TheListingShowsEachContenderOnce) {
  Contender reader(b.client, "/l", LockKind::reader, {.identifier = "reader"});
  Contender writer(c.client, "/l", LockKind::writer, {.identifier = "writer"});
  const auto list = [&] {
    std::string text;
    const auto listed = bed.await<std::vector<zk::Contender>>(
        [&](auto done) { list_contenders(a.client.scope(), "/l", std::move(done)); });
    for (const zk::Contender& each : listed.value()) {
      text += each.identifier + (each.is_shared ? " shared" : "") + (each.holds ? " holds;" : ";");
    }
    return text;
  };
  EXPECT_EQ(list(), "");
  bed.create("/l/x__rlock__", "kazoo", zk::CreateMode::ephemeral_sequential);
  line_up(bed, reader, writer, a);
  EXPECT_EQ(list(), "kazoo shared holds;reader shared holds;writer;a;");
}

}  // namespace
}  // namespace quorate::client::recipes
