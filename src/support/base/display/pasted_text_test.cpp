#include "support/base/display/pasted_text.hpp"

#include <gtest/gtest.h>

namespace quorate {
namespace {

TEST(pasted_text, line_ends_and_spaces_become_plain) {
  EXPECT_EQ(with_plain_blanks("a\r\nb\rc\n\rd\u2028e\u0085"), "a\nb\nc\n\nd\ne\n");
  EXPECT_EQ(with_plain_blanks("a\u00A0b\u2003c\u202Fd\u3000e"), "a b c d e");
  EXPECT_EQ(with_plain_blanks("\uFEFFwri\u00ADte\u200B"), "write");
}

TEST(pasted_text, other_characters_and_broken_bytes_stay) {
  for (const char* text : {"", "a\tb", "\u00E0\u2014\u200D\u0420", "\xE2\x80", "\xC2", "\xE2\x80z", "\xA0"}) {
    EXPECT_EQ(with_plain_blanks(text), text);
  }
}

}  // namespace
}  // namespace quorate
