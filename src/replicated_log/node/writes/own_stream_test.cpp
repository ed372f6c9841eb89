#include "replicated_log/node/writes/own_stream.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

namespace quorate::node {
namespace {

constexpr formats::StreamId id{.server = NodeId{1}, .incarnation = 2, .start = 3};
constexpr Caller a_client{.thread = 0};
constexpr std::uint8_t a_request = 1;
constexpr std::uint8_t a_decision = 4;

struct Taken {
  std::uint8_t kind{};
  std::uint64_t number = 0;

  friend bool operator==(const Taken&, const Taken&) = default;
};

void add(OwnStream& stream, std::uint8_t kind = a_request, Caller caller = a_client) {
  stream.add(caller, [kind](std::string& out, const formats::StreamId& own, std::uint64_t number) {
    formats::encode_command(out, {.kind = kind, .stream = own, .number = number}, "0123456789");
  });
}

std::vector<Taken> take(OwnStream& stream, std::size_t count = SIZE_MAX) {
  std::vector<Blob> blobs;
  const auto admit = [&count](std::size_t) { return count-- > 0; };
  stream.take(blobs, admit);
  std::vector<Taken> taken;
  for (const Blob& blob : blobs) {
    formats::CommandHeader command;
    EXPECT_TRUE(formats::decode_command(blob.view(), command));
    EXPECT_EQ(command.stream, id);
    taken.push_back(Taken{.kind = command.kind, .number = command.number});
  }
  return taken;
}

std::vector<Taken> requests(std::uint64_t from, std::uint64_t to) {
  std::vector<Taken> expected;
  for (; from <= to; ++from) {
    expected.push_back(Taken{.kind = a_request, .number = from});
  }
  return expected;
}

TEST(OwnStream, is_taken_in_order_across_batches) {
  OwnStream stream(id);
  for (int batch = 0; batch < 3; ++batch) {
    add(stream);
    add(stream);
    stream.close_batch();
  }
  add(stream);  // Not closed: not there yet.
  EXPECT_EQ(stream.waiting(), 7U);
  EXPECT_EQ(take(stream, 3), requests(1, 3));
  EXPECT_EQ(stream.next(), 4U);
  EXPECT_EQ(take(stream), requests(4, 6));
  EXPECT_TRUE(take(stream).empty());
  EXPECT_EQ(stream.waiting(), 1U);
}

TEST(OwnStream, is_taken_again_from_where_its_new_leader_wants) {
  OwnStream stream(id);
  for (int i = 0; i < 6; ++i) {
    add(stream);
    if (i % 2 == 1) {
      stream.close_batch();
    }
  }
  take(stream);
  stream.resolve();
  stream.resolve();
  stream.resolve();
  stream.rewind();
  EXPECT_EQ(take(stream), requests(4, 6));
  EXPECT_TRUE(stream.expect(5));
  EXPECT_EQ(take(stream), requests(5, 6));
  EXPECT_TRUE(stream.expect(1));  // What is applied here is never wanted again.
  EXPECT_EQ(take(stream), requests(4, 6));
  EXPECT_FALSE(stream.expect(8));
  EXPECT_TRUE(stream.expect(7));
  EXPECT_TRUE(take(stream).empty());
  stream.rewind();
  stream.resolve();  // It was in the log after all.
  EXPECT_EQ(take(stream), requests(5, 6));
}

TEST(OwnStream, counts_the_bytes_that_wait_and_those_that_are_under_way) {
  OwnStream stream(id);
  for (int i = 0; i < 4; ++i) {
    add(stream);
  }
  const std::size_t all = stream.waiting_bytes();
  const std::size_t one = all / 4;
  stream.close_batch();
  EXPECT_EQ(stream.waiting_bytes(), all);
  take(stream, 3);
  EXPECT_EQ(stream.waiting_bytes(), one);
  EXPECT_EQ(stream.under_way_bytes(), 3 * one);
  stream.resolve();
  EXPECT_EQ(stream.under_way_bytes(), 2 * one);
  stream.rewind();
  EXPECT_EQ(stream.under_way_bytes(), 0U);
  EXPECT_EQ(stream.waiting_bytes(), 3 * one);
}

TEST(OwnStream, a_leaders_decisions_fall_with_its_term) {  // R-716, K-18
  OwnStream stream(id);
  add(stream);
  add(stream, a_decision, Caller{});
  add(stream);
  stream.close_batch();
  take(stream);
  stream.resolve();
  stream.give_up_decisions();
  add(stream, a_decision, Caller{});
  stream.close_batch();
  stream.rewind();
  EXPECT_EQ(take(stream), (std::vector<Taken>{{formats::abandoned_kind, 2}, {a_request, 3}, {a_decision, 4}}));
}

}  // namespace
}  // namespace quorate::node
