// The packets are built here. test/migration/live_migration.py follows real leaders.

#include "zookeeper/migrate/live/observer.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "zookeeper/migrate/live/source_copy.hpp"
#include "zookeeper/migrate/testing/zookeeper_bytes.hpp"

namespace quorate::migrate {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::int64_t epoch_two = wire::start_of_epoch(2);

std::string packet(PacketType type, std::int64_t zxid, ByteView data = null_bytes) {
  std::string bytes;
  write_packet(bytes, type, zxid, data);
  return bytes;
}
std::string greeting() {
  return packet(PacketType::leader_info, epoch_two, jint(0x10000));
}
std::string committed(std::int64_t zxid) {
  return packet(PacketType::proposal, zxid, numbered_create(zxid)) + packet(PacketType::commit, zxid);
}
std::string informed(std::int64_t zxid) {
  return packet(PacketType::inform, zxid, numbered_create(zxid));
}
std::string new_leader() {
  return packet(PacketType::new_leader, epoch_two, "server.1=a:1:2:participant\nversion=0");
}
std::string synced_by_diff() {
  return greeting() + packet(PacketType::diff, epoch_two + 1) + new_leader() + packet(PacketType::up_to_date, -1);
}
std::string snapshot_stream(const std::string& znodes) {
  return jint(0) + jint(0) + stored("") + znodes + jtext("/") + jtext("BenWasHere");
}

// Feeds `bytes` to an observer whose copy is at the first transaction of epoch 2, and returns the resulting error.
Error refusal_of(const std::string& bytes, std::size_t snapshot_bytes_max = SIZE_MAX) {
  std::string out;
  const Result<void> received = Observer({.last_zxid = epoch_two + 1}, snapshot_bytes_max, out).receive(bytes, out);
  return received ? Error{.message = "accepted"} : received.error();
}

TEST(Observer, sends_no_epoch_and_nothing_but_acknowledgements) {  // M-102
  std::string out;
  Observer observer({.observer_id = 7, .last_zxid = epoch_two + 1}, SIZE_MAX, out);
  ASSERT_TRUE(observer.receive(synced_by_diff() + informed(epoch_two + 2) + packet(PacketType::ping, 9), out));
  EXPECT_EQ(out, packet(PacketType::observer_info, 0, jlong(7) + jint(0x10000) + jlong(0)) +
                     packet(PacketType::ack_epoch, epoch_two + 1, jint(-1)) + packet(PacketType::ack, epoch_two) +
                     packet(PacketType::ack, epoch_two) + packet(PacketType::ping, 9, ""));
}

TEST(Observer, reports_nothing_before_uptodate) {  // M-103
  std::string out;
  Observer observer({.last_zxid = epoch_two + 1}, SIZE_MAX, out);
  ASSERT_TRUE(observer.receive(
      greeting() + packet(PacketType::diff, epoch_two + 2) + committed(epoch_two + 2) + new_leader(), out));
  EXPECT_TRUE(observer.take().transactions.empty());
  ASSERT_TRUE(observer.receive(packet(PacketType::up_to_date, -1), out));
  const LinkNews news = observer.take();
  ASSERT_TRUE(news.synced);
  EXPECT_EQ(news.synced->epoch, 2U);
  EXPECT_THAT(news.transactions, ElementsAre(numbered_create(epoch_two + 2)));
}

TEST(Observer, never_follows_a_leader_that_is_behind) {  // M-102, M-103
  EXPECT_EQ(refusal_of(packet(PacketType::leader_info, wire::start_of_epoch(1))).code, ErrorCode::diverged);
  EXPECT_EQ(refusal_of(greeting() + packet(PacketType::trunc, 5)).code, ErrorCode::diverged);
  const std::string older = greeting() + packet(PacketType::snap, 5) + snapshot_stream("") + new_leader();
  EXPECT_EQ(refusal_of(older + packet(PacketType::up_to_date, -1)).code, ErrorCode::diverged);
}

TEST(Observer, refuses_gaps_and_malformed_packets) {  // M-105
  EXPECT_THAT(refusal_of(synced_by_diff() + informed(epoch_two + 3)).message, HasSubstr("after 0x200000001"));
  EXPECT_THAT(refusal_of(synced_by_diff() + informed(wire::start_of_epoch(3) + 1)).message, HasSubstr("after"));
  EXPECT_THAT(refusal_of(synced_by_diff() + packet(PacketType::inform, epoch_two + 2, "junk")).message,
              HasSubstr("cannot be decoded"));
  EXPECT_THAT(refusal_of(synced_by_diff() + jint(8) + jlong(1) + jint(INT32_MAX)).message, HasSubstr("the limit"));
  EXPECT_THAT(refusal_of("HTTP/1.1 400 Bad Request").message, HasSubstr("quorum port"));
  const std::string snap = greeting() + packet(PacketType::snap, epoch_two + 1);
  EXPECT_THAT(refusal_of(snap + jint(-7)).message, HasSubstr("malformed"));
  EXPECT_THAT(refusal_of(snap + snapshot_stream(""), 50).message, HasSubstr("exceeds"));
}

TEST(Observer, completes_a_fuzzy_snapshot_that_arrives_byte_by_byte) {  // M-104
  const std::int64_t early = epoch_two + 2;
  const std::string bytes =
      greeting() + packet(PacketType::snap, epoch_two + 1) +
      snapshot_stream(stored("/n" + std::to_string(early), {.czxid = early, .mzxid = early, .pzxid = early})) +
      committed(early) + committed(early + 1) + new_leader() + informed(early + 2) + packet(PacketType::up_to_date, -1);
  std::string out;
  Observer observer({}, SIZE_MAX, out);
  for (const char byte : bytes) {
    ASSERT_TRUE(observer.receive(ByteView(&byte, 1), out));
  }
  const LinkNews news = observer.take();
  ASSERT_TRUE(news.synced && news.synced->copy && news.synced->copy->build({}));
  EXPECT_EQ(news.synced->copy->zxid(), early + 1);
  EXPECT_THAT(news.transactions, ElementsAre(numbered_create(early + 2)));
}

TEST(PositionQuestion, claims_the_end_of_the_epoch_and_takes_only_the_answer) {  // M-110
  std::string out;
  Observer observer({.asks_position = true}, SIZE_MAX, out);
  out.clear();
  ASSERT_TRUE(observer.receive(greeting() + packet(PacketType::trunc, epoch_two + 9) + new_leader(), out));
  EXPECT_EQ(out, packet(PacketType::ack_epoch, wire::start_of_epoch(3) - 1, jint(-1)));
  EXPECT_EQ(observer.take().position, epoch_two + 9);
}

}  // namespace
}  // namespace quorate::migrate
