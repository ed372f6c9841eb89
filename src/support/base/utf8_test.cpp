#include "support/base/utf8.hpp"

#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorate {
namespace {

TEST(Utf8, sound_text_is_not_copied) {
  std::string storage;
  for (const std::string_view text : {"", "world", "\xC3\xB6", "\xE2\x82\xAC", "\xF0\x9F\x90\x98", "\xEF\xBF\xBD"}) {
    EXPECT_EQ(as_utf8(text, storage).data(), text.data());
  }
}

// As ZooKeeper 3.8 on Java 17 echoes them ('?' stands for U+FFFD).
TEST(Utf8, what_is_malformed_is_replaced_as_java_does) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"\x80", "?"},
      {"\xFF\xFF", "??"},
      {"a\xC0\x80"
       "b",
       "a??b"},
      {"\xC3", "?"},
      {"\xC3"
       "A",
       "?A"},
      {"\xE2\x82", "?"},
      {"\xE2\x82"
       "A",
       "?A"},
      {"\xE2"
       "A",
       "?A"},
      {"\xE0\x80\x80", "???"},
      {"\xE0\x9F\xBF", "???"},
      {"\xED\xA0\x80", "?"},
      {"\xED\xA0", "?"},
      {"\xED\xA0\xBD\xED\xB8\x80", "??"},
      {"\xF0\x9F\x90", "?"},
      {"\xF0\x9F\x90"
       "A",
       "?A"},
      {"\xF0\x9F", "?"},
      {"\xF0\x9F"
       "A",
       "?A"},
      {"\xF0\x80\x80\x80", "????"},
      {"\xF0\x8F\xBF\xBF", "????"},
      {"\xF4\x90\x80\x80", "????"},
      {"\xF5\x80\x80\x80", "????"},
      {"\xF8\x88\x80\x80\x80", "?????"},
      {"j\xF6rg", "j?rg"},
      {"\xE2\x82\xC3\xB6", "?\xC3\xB6"},
      {"\xF0\x9F\x90\xC3\xB6", "?\xC3\xB6"},
      {"\xE2\xC3\xB6", "?\xC3\xB6"},
      {"\xF0", "?"},
      {"\xE2", "?"},
      {"\xEF\xBF", "?"},
  };
  for (const auto& [given, expected] : cases) {
    std::string storage;
    std::string seen(as_utf8(given, storage));
    for (std::size_t at = seen.find("\xEF\xBF\xBD"); at != std::string::npos; at = seen.find("\xEF\xBF\xBD")) {
      seen.replace(at, 3, "?");
    }
    EXPECT_EQ(seen, expected) << ::testing::PrintToString(given);
  }
}

TEST(utf8, measures_characters_and_controls) {
  EXPECT_EQ(character_bytes("€x"), 3U);
  EXPECT_EQ(character_bytes("\xe2\x82"), 0U);
  EXPECT_EQ(control_bytes("€", true), 0U);
  EXPECT_EQ(control_bytes("\xc2\x9b", false), 2U);
  EXPECT_EQ(control_bytes("\xe2\x80\xa8", false), 0U);
  EXPECT_EQ(control_bytes("\xe2\x80\xa8", true), 3U);
}

}  // namespace
}  // namespace quorate
