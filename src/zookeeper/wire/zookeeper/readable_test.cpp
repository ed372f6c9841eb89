#include "zookeeper/wire/zookeeper/readable.hpp"

#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <variant>

#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::wire {
namespace {

std::string create_with_ids(std::string_view first, std::string_view second) {
  std::string body;
  Writer writer(body);
  writer.write_string("/a");
  writer.write_buffer("data");
  writer.write_int(2);
  for (const std::string_view id : {first, second}) {
    writer.write_int(31);
    writer.write_string("digest");
    writer.write_string(id);
  }
  writer.write_int(0);
  return body;
}

TEST(Readable, acls_are_mended_and_all_else_stays) {
  DecodeScratch scratch;
  Request request;
  std::string storage;
  const std::string body = create_with_ids("j\xF6rg:hash", "\xFF");
  ASSERT_EQ(decode_request(Opcode::create, body, scratch, request), tree::Status::ok);
  EXPECT_EQ(with_readable_acls(body, scratch, storage), create_with_ids("j\xEF\xBF\xBDrg:hash", "\xEF\xBF\xBD"));
}

TEST(Readable, a_sound_request_is_not_copied) {
  DecodeScratch scratch;
  Request request;
  std::string storage;
  const std::string body = create_with_ids("j\xC3\xB6rg:hash", "");
  ASSERT_EQ(decode_request(Opcode::create, body, scratch, request), tree::Status::ok);
  EXPECT_EQ(with_readable_acls(body, scratch, storage).data(), body.data());
  ASSERT_EQ(decode_request(Opcode::close_session, "", scratch, request), tree::Status::ok);
  EXPECT_TRUE(with_readable_acls("", scratch, storage).empty()) << "the ACLs of the request before are not its own";
}

}  // namespace
}  // namespace quorate::wire
