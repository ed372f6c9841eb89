#include "cli/znodes/dump_format.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/znodes/notation.hpp"

namespace quorate::cli::znodes {
namespace {

std::string dump_of(const std::string& records) {
  return std::string(dump_header) + records + std::string(dump_trailer);
}

TEST(acl_notation, keeps_the_colons_of_an_id) {
  const auto acl = parse_acl("digest:bob:aGFzaA==:wr,ip:::1:a,auth::");
  ASSERT_TRUE(acl);
  EXPECT_EQ(*acl, (zk::Acl{{3, "digest", "bob:aGFzaA=="}, {16, "ip", "::1"}, {0, "auth", ""}}));
  EXPECT_EQ(acl_text(acl->front()), "digest:bob:aGFzaA==:rw");
  for (const char* text : {"", "world:anyone", "world:anyone:x", "world:me:r", "digest:bob:r", "::r"}) {
    EXPECT_FALSE(parse_acl(text)) << text;
  }
}

TEST(dump_format, reads_version_1_and_writes_it_the_same_way) {
  const std::string root = R"({"path":"/","data":null,"acl":["world:anyone:cdrwa"]})";
  const std::string child = R"({"path":"/é","data_base64":"/wA=","ephemeral":true})";
  const auto read = parse_dump(R"({"format":"quorate-dump","version":1,"znodes":[)" + root + "," + child + "]}");
  ASSERT_TRUE(read);
  ASSERT_EQ(read->size(), 2U);
  EXPECT_EQ((*read)[1], (DumpedZnode{.path = "/é", .data = std::string("\xff\0", 2), .is_ephemeral = true}));
  EXPECT_EQ(dump_record((*read)[0]), root);
  EXPECT_EQ(dump_record((*read)[1]), child);
}

TEST(dump_format, names_what_is_wrong) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {"", "not JSON"},
      {std::string(100'000, '[') + std::string(100'000, ']'), "not the output"},
      {R"({"format":"quorate-dump","version":2})", "version 1"},
      {dump_of(""), "starts with the path /"},
      {dump_of(R"({"path":"/"})") + std::string("\0x", 2), "NUL"},
      {dump_of(R"({"path":"/a"})"), "parent of /a"},
      {dump_of(R"({"path":"/"},{"path":"/"})"), "znode 2 of the input: / is listed twice"},
      {dump_of(R"({"path":"/"},{"path":"/.."})"), "invalid path"},
      {dump_of(R"({"path":"/","ephemeral":true},{"path":"/a"})"), "ephemeral"},
      {dump_of(R"({"path":"/","date":""})"), "'date'"},
      {dump_of(R"({"path":"/","data":1})"), "'data'"},
      {dump_of(R"({"path":"/","data":"","data_base64":""})"), "both"},
      {dump_of(R"({"path":"/","data_base64":"?"})"), "not base64"},
      {dump_of(R"({"path":"/","acl":["all"]})"), "invalid ACL"}};
  for (const auto& [text, why] : cases) {
    const auto read = parse_dump(text);
    ASSERT_FALSE(read) << why;
    EXPECT_THAT(read.error().message, ::testing::HasSubstr(why));
  }
}

}  // namespace
}  // namespace quorate::cli::znodes
