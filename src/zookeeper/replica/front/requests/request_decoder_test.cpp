#include "zookeeper/replica/front/requests/request_decoder.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/front_parts.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

TEST(RequestDecoderTest, counts_the_ephemerals_in_flight_against_the_limit) {  // S-202
  FrontParts parts;
  parts.config.sizes.ephemeral_bytes_max = 100;
  Connection& connection = parts.client();
  const std::string ephemeral = create_body("/abc", "", 1);
  EXPECT_EQ(parts.decoder.decode(connection, wire::Opcode::create, ephemeral), tree::Status::ok);
  parts.flow.push_unanswered(connection, {.ephemeral_bytes = 99});
  EXPECT_EQ(parts.decoder.decode(connection, wire::Opcode::create, ephemeral), tree::Status::bad_arguments);
  EXPECT_EQ(parts.decoder.decode(connection, wire::Opcode::create, create_body("/abc")), tree::Status::ok);
}

TEST(RequestDecoderTest, the_early_check_passes_a_missing_parent_but_not_an_invalid_acl) {  // Protocol 14.9
  FrontParts parts;
  const Connection& connection = parts.client();
  const std::string orphan = create_body("/missing/a");
  ASSERT_EQ(parts.decoder.decode(connection, wire::Opcode::create, orphan), tree::Status::ok);
  EXPECT_EQ(parts.decoder.check_acls(connection), tree::Status::ok);
  const std::string invalid = Body().text("/a").buffer("").number(1).number(31).text("world").text("x").number(0).bytes;
  ASSERT_EQ(parts.decoder.decode(connection, wire::Opcode::create, invalid), tree::Status::ok);
  EXPECT_EQ(parts.decoder.check_acls(connection), tree::Status::invalid_acl);
}

}  // namespace
}  // namespace quorate::replica::testing
