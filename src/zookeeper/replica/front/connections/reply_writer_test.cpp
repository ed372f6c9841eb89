#include "zookeeper/replica/front/connections/reply_writer.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"

namespace quorate::replica::testing {
namespace {

TEST(ReplyWriterTest, excuses_one_large_reply_but_not_a_backlog) {  // S-203
  FrontParts parts;
  parts.config.outgoing_bytes_max = 100;
  Connection& connection = parts.client();
  parts.replies.send(connection, std::string(1000, 'x'));
  parts.replies.send_event(connection, Zxid{1}, std::string(101, 'x'));
  EXPECT_TRUE(connection.is_serving());
  parts.replies.send_event(connection, Zxid{2}, "x");
  EXPECT_EQ(connection.closing.reason, CloseReason::slow_reader);
}

TEST(ReplyWriterTest, disconnects_stalled_readers_until_the_total_fits) {  // S-203
  FrontParts parts;
  parts.config.queued_bytes_max = 150;
  Connection& first = parts.client(1);
  Connection& second = parts.client(2);
  parts.replies.send(first, std::string(100, 'x'));
  parts.replies.send(second, std::string(100, 'x'));
  parts.pass_ms(10'000);
  parts.replies.close_slow_readers();
  EXPECT_TRUE(first.is_serving());
  parts.pass_ms(1);
  parts.replies.close_slow_readers();
  EXPECT_EQ(first.closing.reason, CloseReason::slow_reader);
  EXPECT_TRUE(second.is_serving());
  EXPECT_EQ(parts.flow.output_bytes(), 100U);
}

}  // namespace
}  // namespace quorate::replica::testing
