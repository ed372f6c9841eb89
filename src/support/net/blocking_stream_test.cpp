#include "support/net/blocking_stream.hpp"

#include <array>
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "support/net/clock.hpp"

namespace quorate::net {
namespace {

constexpr BlockingStream::Timeout an_hour{.idle_ms = 3'600'000};

std::pair<Stream, Stream> connected_streams() {
  std::array<int, 2> ends{};
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
  return {Stream(Descriptor(ends[0])), Stream(Descriptor(ends[1]))};
}

TEST(BlockingStream, carries_bytes_and_then_reports_the_end) {
  auto [one, other] = connected_streams();
  BlockingStream receiver(std::move(other));
  ASSERT_TRUE(BlockingStream(std::move(one)).send("ruok", an_hour));
  std::array<char, 8> bytes{};
  EXPECT_EQ(receiver.read(bytes, an_hour), 4U);
  EXPECT_STREQ(bytes.data(), "ruok");
  EXPECT_EQ(receiver.read(bytes, an_hour), 0U);
  EXPECT_TRUE(receiver.send("imok", an_hour)) << "the end is for read() to report";
}

TEST(BlockingStream, gives_up_on_a_silent_peer_at_either_limit) {
  auto [one, silent] = connected_streams();
  BlockingStream stream(std::move(one));
  std::array<char, 8> bytes{};
  const Result<std::size_t> got = stream.read(bytes, {.idle_ms = 5});
  ASSERT_FALSE(got);
  EXPECT_EQ(got.error().message, "no answer within 0.005 s");
  EXPECT_FALSE(stream.read(bytes, {.idle_ms = an_hour.idle_ms, .deadline = monotonic_now()}));
  EXPECT_FALSE(stream.send(std::string(16U << 20, 'x'), {.idle_ms = 5}));
}

TEST(BlockingStream, a_wait_can_be_cancelled) {
  auto [one, silent] = connected_streams();
  int questions = 0;
  BlockingStream stream(std::move(one), [&questions] { return ++questions == 2; });
  std::array<char, 8> bytes{};
  EXPECT_FALSE(stream.read(bytes, an_hour));
  EXPECT_EQ(questions, 2);
}

TEST(BlockingStream, repeats_the_handshake_until_it_succeeds_or_fails) {
  auto [one, other] = connected_streams();
  BlockingStream stream(std::move(one));
  int steps = 0;
  EXPECT_TRUE(stream.connect([&steps](Stream&) -> Result<bool> { return ++steps == 2; }, an_hour));
  EXPECT_EQ(steps, 2);
  const Result<void> refused =
      stream.connect([](Stream&) -> Result<bool> { return failure(ErrorCode::io, "expired"); }, an_hour);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().message, "expired");
}

}  // namespace
}  // namespace quorate::net
