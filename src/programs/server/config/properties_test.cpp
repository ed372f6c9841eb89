#include "programs/server/config/properties.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::server {
namespace {

using namespace std::string_literals;

TEST(properties, ascii_appended_to_utf16_is_refused_without_a_final_newline) {
  for (const std::string& file : {"\xFF\xFEk\0=\0v\0\r\0\n\0"s, "\xFE\xFF\0k\0=\0v\0\n"s}) {
    ASSERT_TRUE(parse_properties(file));
    const auto appended = parse_properties(file + "tickTime=100");
    ASSERT_FALSE(appended);
    EXPECT_TRUE(appended.error().message.starts_with("line 2: the file is in UTF-16")) << appended.error().message;
  }
}

TEST(properties, other_text_may_go_beyond_ascii) {
  EXPECT_TRUE(parse_properties("\xFF\xFE#\0\x2D\x4E\n\0k\0=\0\x2D\x4E"s)) << "a comment and a value in UTF-16";
  EXPECT_TRUE(parse_properties("caf\xC3\xA9=1\ncaf\xE9=2\n")) << "ZooKeeper accepts such keys";
}

}  // namespace
}  // namespace quorate::server
