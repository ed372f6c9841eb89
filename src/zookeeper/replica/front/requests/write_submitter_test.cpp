#include "zookeeper/replica/front/requests/write_submitter.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(WriteSubmitterTest, finds_a_carrier_except_for_a_second_after_a_refusal) {
  FrontParts parts;
  Connection& connection = parts.client();
  parts.reader.receive(connection, request_frame(1, wire::Opcode::get_data, watch_body("/a")) +
                                       request_frame(2, wire::Opcode::set_data, set_body("/a", "x")));
  EXPECT_EQ(parts.writes.find_carrier(connection).value().reads.count, 1U);
  parts.writes.on_refused();
  EXPECT_FALSE(parts.writes.find_carrier(connection));
  parts.pass_ms(1000);
  EXPECT_TRUE(parts.writes.find_carrier(connection));
}

TEST(WriteSubmitterTest, finds_no_carrier_in_a_tree_that_is_nearly_full) {
  FrontParts parts;
  Connection& connection = parts.client();
  parts.reader.receive(connection, request_frame(1, wire::Opcode::get_data, watch_body("/a")) +
                                       request_frame(2, wire::Opcode::set_data, set_body("/a", "x")));
  parts.config.tree_bytes_max = parts.znodes.live_bytes() * 2;
  EXPECT_TRUE(parts.writes.find_carrier(connection));
  parts.config.tree_bytes_max = parts.znodes.live_bytes() + 1;
  EXPECT_FALSE(parts.writes.find_carrier(connection));
}

TEST(WriteSubmitterTest, a_malformed_write_is_not_submitted) {
  FrontParts parts;
  const std::string write = request_frame(1, wire::Opcode::set_data, "x");
  const wire::OpcodeInfo* info = wire::find_opcode(static_cast<std::int32_t>(wire::Opcode::set_data));
  EXPECT_FALSE(parts.writes.submit(parts.client(), 1, *info, ByteView(write).substr(4)));
  EXPECT_TRUE(parts.submissions.empty());
  EXPECT_EQ(parts.stats.outstanding, 0U);
}

}  // namespace
}  // namespace quorate::replica::testing
