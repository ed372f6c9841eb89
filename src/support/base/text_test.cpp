#include "support/base/text.hpp"

#include <gtest/gtest.h>

namespace quorate {
namespace {

using Views = std::vector<std::string_view>;

TEST(text, a_number_is_all_of_the_text_and_fits_its_type) {
  EXPECT_EQ(parse_number<int>("-12"), -12);
  EXPECT_EQ(parse_number<std::uint16_t>("065535"), 65535);
  EXPECT_EQ(parse_number<int>("fF", 16), 255);
  for (const char* text : {"", "+1", "-1", " 1", "1 ", "1x", "0x1", "65536"}) {
    EXPECT_FALSE(parse_number<std::uint16_t>(text)) << text;
  }
}

TEST(text, trimming_removes_only_the_blanks_at_the_ends) {
  EXPECT_EQ(trimmed(" \ta b\t ", " "), "\ta b\t");
  EXPECT_EQ(trimmed("  ", " "), "");
  for (int code = 0; code < 256; ++code) {
    const std::string text{static_cast<char>(code), 'a', static_cast<char>(code)};
    EXPECT_EQ(trimmed(text), code <= ' ' ? "a" : text) << code;
  }
}

TEST(text, the_splitters_differ_in_empty_fields) {
  EXPECT_EQ(split(",a,,b,", ','), (Views{"", "a", "", "b", ""}));
  EXPECT_EQ(split("", ','), Views{""});
  EXPECT_EQ(split_nonempty(",a,,b,", ','), (Views{"a", "b"}));
  std::string_view rest = "a,,b";
  EXPECT_EQ(take_field(rest, ','), "a");
  EXPECT_EQ(take_field(rest, ','), "");
  EXPECT_EQ(take_field(rest, ','), "b");
  EXPECT_TRUE(rest.empty());
}

TEST(text, a_key_is_found_only_at_the_start_of_a_line) {
  EXPECT_EQ(value_after("xa=1\na=2\na=3", "a="), "2");
  EXPECT_EQ(value_after("xa=1", "a="), "");
}

TEST(text, case_changes_only_ascii_letters) {
  EXPECT_EQ(lower("@AZ[`az{É"), "@az[`az{É");
  EXPECT_EQ(upper("@AZ[`az{é"), "@AZ[`AZ{é");
}

TEST(text, a_swap_is_one_edit_only_on_request) {
  EXPECT_EQ(edit_distance("kitten", "sitting", false), 3U);
  EXPECT_EQ(edit_distance("", "port", false), 4U);
  EXPECT_EQ(edit_distance("prot", "port", false), 2U);
  EXPECT_EQ(edit_distance("prot", "port", true), 1U);
}

TEST(text, hexadecimal_forms) {
  EXPECT_EQ(hex_id(0), "0x0");
  EXPECT_EQ(hex_id(0x100), "0x100");
  EXPECT_EQ(hex_id(-2), "0xfffffffffffffffe");
  EXPECT_EQ(hex_digits(0xab), "00000000000000ab");
  EXPECT_EQ(bytes_to_hex("\x01\xfe"), "01fe");
  EXPECT_EQ(hex_to_bytes("01Fe"), "\x01\xfe");
  for (const char* hex : {"1", "012", "0g", "-1", "+1", " 1"}) {
    EXPECT_FALSE(hex_to_bytes(hex)) << hex;
  }
}

TEST(text, joins_lists_addresses_and_paths) {
  std::string list;
  append_item(list, host_and_port("a", 1));
  append_item(list, host_and_port("::1", 2181));
  EXPECT_EQ(list, "a:1, [::1]:2181");
  EXPECT_EQ(child_path("/", "b"), "/b");
  EXPECT_EQ(child_path("/a", "b"), "/a/b");
}

TEST(text, lines_are_wrapped_between_words) {
  EXPECT_EQ(wrap_line("", 10, 2), "\n");
  EXPECT_EQ(wrap_line("- aaa bbbb ccc dddd e", 10, 2), "- aaa bbbb\n  ccc dddd\n  e\n");
  EXPECT_EQ(wrap_line("- a_very_long_word b another_long_word", 10, 2),
            "- a_very_long_word\n  b\n  another_long_word\n");
  EXPECT_EQ(wrap_line("a b c d e", 3, 4), "a b c\n    d\n    e\n");
}

}  // namespace
}  // namespace quorate
