#include "support/base/text_encoding.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate {
namespace {

using namespace std::string_literals;

std::string decoding_error(const std::string& bytes) {
  const Result<std::string> text = decode_text(bytes);
  return text ? "none" : text.error().message;
}

TEST(text_encoding, marks_are_removed_and_other_bytes_stay) {
  EXPECT_EQ(decode_text("\xEF\xBB\xBF\xEF\xBB\xBFk=v\r\n").value(), "k=v\r\n");
  EXPECT_EQ(decode_text("\xFF\xFEk\0\n\0\x2D\x4E\x87\x65"s).value(), "k\n\xE4\xB8\xAD\xE6\x96\x87");
  EXPECT_EQ(decode_text("k=\xFC\n\0\0\0"s).value(), "k=\xFC\n\0\0\0"s);
}

TEST(text_encoding, a_file_in_two_encodings_is_named) {
  EXPECT_TRUE(decoding_error("a=b\nk\0e\0y\0=\0v\0"s).contains("UTF-16"));
  EXPECT_TRUE(decoding_error("\xFF\xFEk\0\n\0sslQuorum=true"s).contains("UTF-16"));
}

TEST(text_encoding, utf32_is_named_without_its_mark_too) {
  EXPECT_TRUE(decoding_error("k\0\0\0=\0\0\0"s).contains("UTF-32"));
  EXPECT_TRUE(decoding_error("\0\0\0k\0\0\0="s).contains("UTF-32"));
}

}  // namespace
}  // namespace quorate
