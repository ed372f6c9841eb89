#include "zookeeper/http_api/routes/json_fault.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <string_view>

namespace quorate::http_api {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(JsonFault, BrokenJsonGetsItsLineAndColumn) {
  EXPECT_THAT(json_fault("{\r\n  \"a\": 1,\r\n  \"ü\": 2,}"), HasSubstr("at line 3, column 10: unexpected '}'"));
  EXPECT_THAT(json_fault("\xEF\xBB\xBF{'a': 1}"), HasSubstr("at line 1, column 2: invalid literal."));
  EXPECT_THAT(json_fault("{\"a\": 1"), HasSubstr("at line 1, column 8: unexpected end of input"));
  EXPECT_THAT(json_fault("{\"a\": 1e999}"), HasSubstr("column 11: number overflow"));
  EXPECT_THAT(json_fault(std::string(1'000'000, '[')), HasSubstr("column 1000001"));
}

TEST(JsonFault, WhiteSpaceIsSqueezedOnlyOutsideOfStrings) {
  EXPECT_EQ(SqueezedJson("{\r\n\t\"a  \\\"  \\\\\"  :\n\n1}").text, "{ \"a  \\\"  \\\\\" : 1}");
  EXPECT_THAT(json_fault("{" + std::string(1'000'000, '\n') + "  x"), HasSubstr("line 1000001, column 3:"));
}

TEST(JsonFault, TheTextOfTheBodyIsNotRepeated) {
  EXPECT_THAT(json_fault("{\"password\": \"top - secret\n\"}"), Not(HasSubstr("secret")));
}

TEST(JsonFault, AWrongEncodingIsNamed) {
  using namespace std::string_view_literals;
  EXPECT_THAT(json_fault("{\n\"a\": \"Z\xFCrich\"}"),
              HasSubstr("not UTF-8: it has the byte 0xFC at line 2, column 8."));
  for (const std::string_view body : {"{\0}\0"sv, "\xff\xfe{\0}\0"sv, "\0\0\0{\0\0\0}"sv, "\x1f\x8b\x08\0"sv}) {
    EXPECT_THAT(json_fault(body), HasSubstr("not UTF-8"));
  }
}

TEST(JsonFault, ValidJsonAndABlankBodyHaveNone) {
  for (const char* body : {"", " \n", "1", "[]", "\xEF\xBB\xBF{\"a\": [\"ü\"]}"}) {
    EXPECT_EQ(json_fault(body), "") << body;
  }
}

}  // namespace
}  // namespace quorate::http_api
