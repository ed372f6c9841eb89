#include "replica/front/requests/write_submitter.hpp"

#include <gtest/gtest.h>

#include "replica/testing/front_parts.hpp"
#include "replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

// Submits a setData that has a getData behind it, on a new connection.
bool submit_set_before_get(FrontParts& parts, const std::string& body) {
  Connection& connection = parts.client();
  const std::string write = request_frame(1, wire::Opcode::set_data, body);
  parts.reader.receive(connection, write + request_frame(2, wire::Opcode::get_data, watch_body("/a")));
  const wire::OpcodeInfo* info = wire::find_opcode(static_cast<std::int32_t>(wire::Opcode::set_data));
  return parts.writes.submit(connection, 1, *info, connection.input.view().substr(4, write.size() - 4));
}

TEST(WriteSubmitterTest, attaches_reads_except_for_a_second_after_a_refusal) {
  FrontParts parts;
  ASSERT_TRUE(submit_set_before_get(parts, set_body("/a", "x")));
  EXPECT_EQ(parts.submissions.back().reads_behind, 1U);
  EXPECT_EQ(parts.stats.outstanding, 2U);
  parts.writes.on_refused();
  ASSERT_TRUE(submit_set_before_get(parts, set_body("/a", "x")));
  EXPECT_EQ(parts.submissions.back().reads_behind, 0U);
  parts.pass_ms(1000);
  ASSERT_TRUE(submit_set_before_get(parts, set_body("/a", "x")));
  EXPECT_EQ(parts.submissions.back().reads_behind, 1U);
}

TEST(WriteSubmitterTest, a_malformed_write_is_not_submitted) {
  FrontParts parts;
  EXPECT_FALSE(submit_set_before_get(parts, "x"));
  EXPECT_TRUE(parts.submissions.empty());
  EXPECT_EQ(parts.stats.outstanding, 0U);
}

}  // namespace
}  // namespace quorate::replica::testing
