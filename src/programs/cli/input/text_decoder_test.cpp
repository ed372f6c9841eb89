#include "programs/cli/input/text_decoder.hpp"

#include <gtest/gtest.h>
#include <string>
#include <string_view>

namespace quorate::cli {
namespace {

using namespace std::string_literals;

std::string utf16_bytes(std::u16string_view text, bool is_little) {
  std::string bytes;
  for (const char16_t unit : text) {
    bytes += static_cast<char>(is_little ? unit : unit >> 8U);
    bytes += static_cast<char>(is_little ? unit >> 8U : unit);
  }
  return bytes;
}

std::string decoded_in_pieces(std::string_view bytes, std::size_t piece_bytes) {
  TextDecoder decoder;
  std::string text;
  for (bool is_last = false; !is_last;) {
    const std::string_view piece = bytes.substr(0, piece_bytes);
    bytes.remove_prefix(piece.size());
    is_last = piece.empty();
    const Result<std::string> more = decoder.decode(piece, is_last);
    if (!more) {
      return "error: " + more.error().message;
    }
    text += *more;
  }
  return text;
}

TEST(text_decoder, gives_the_same_text_for_every_encoding_wherever_the_pieces_end) {
  // The UTF-16 encodings of U+0A15 and U+4E0A contain the byte 0x0A, which must not be taken for a line feed.
  const std::string wanted = "a\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\n";
  const std::string saved = "a\r\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\r\n";
  const std::u16string wide = u"a\r\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\r\n";
  for (const std::string& file :
       {wanted, saved, "\xEF\xBB\xBF" + saved, utf16_bytes(wide, true), utf16_bytes(wide, false),
        utf16_bytes(u"\uFEFF" + wide, true), utf16_bytes(u"\uFEFF" + wide, false)}) {
    for (std::size_t piece_bytes = 1; piece_bytes <= file.size(); ++piece_bytes) {
      EXPECT_EQ(decoded_in_pieces(file, piece_bytes), wanted) << piece_bytes;
    }
  }
}

TEST(text_decoder, names_the_encoding_that_it_cannot_read) {
  for (const std::size_t piece_bytes : {1U, 2U, 3U, 100U}) {
    EXPECT_TRUE(decoded_in_pieces("\xFF\xFE\0\0a\0\0\0"s, piece_bytes).contains("UTF-32"));
    for (const char* appended : {"x", "abc\n", "\x3D\xD8"}) {
      EXPECT_TRUE(decoded_in_pieces(utf16_bytes(u"\uFEFFa\n", true) + appended, piece_bytes).contains("UTF-16"));
    }
  }
}

TEST(text_decoder, hands_out_a_complete_line_without_waiting_for_more) {
  EXPECT_EQ(TextDecoder().decode("ls\n", false).value_or(""), "ls\n");
  EXPECT_EQ(TextDecoder().decode(utf16_bytes(u"\uFEFFls\r\n", true), false).value_or(""), "ls\n");
  EXPECT_EQ(TextDecoder().decode("x", true).value_or(""), "x");
}

}  // namespace
}  // namespace quorate::cli
