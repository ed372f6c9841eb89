#include "support/base/text_encoding.hpp"

#include <gtest/gtest.h>
#include <string>
#include <string_view>

namespace quorate {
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
  TextDecoder decoder(TextDecoder::LineEnds::line_feeds);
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

TEST(text_encoding, gives_the_same_text_for_every_encoding_wherever_the_pieces_end) {
  // The UTF-16 encodings of U+0A15 and U+4E0A contain the byte 0x0A, which must not be taken for a line feed.
  const std::string wanted = "a\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\n";
  const std::string saved = "a\r\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\r\n";
  const std::u16string wide = u"a\r\né😀\u0A15\u0A15\u4E0A\u4E0A\rb\uFEFF\r\n";
  for (const std::string& file : {wanted, saved, "\xEF\xBB\xBF" + saved, utf16_bytes(u"\uFEFF" + wide, true),
                                  utf16_bytes(u"\uFEFF" + wide, false)}) {
    for (std::size_t piece_bytes = 1; piece_bytes <= file.size(); ++piece_bytes) {
      EXPECT_EQ(decoded_in_pieces(file, piece_bytes), wanted) << piece_bytes;
    }
  }
}

TEST(text_encoding, a_whole_file_loses_its_marks_and_keeps_its_other_bytes) {
  EXPECT_EQ(decode_text("\xEF\xBB\xBF\xEF\xBB\xBFk=v\r\n").value(), "k=v\r\n");
  EXPECT_EQ(decode_text("\xFF\xFEk\0\n\0\x2D\x4E\x87\x65"s).value(), "k\n\xE4\xB8\xAD\xE6\x96\x87");
  EXPECT_EQ(decode_text("k=\xFC\n").value(), "k=\xFC\n");
  EXPECT_EQ(decode_text("").value(), "");
}

TEST(text_encoding, other_encodings_are_refused_with_the_cause) {
  for (const std::size_t piece_bytes : {1U, 2U, 3U, 100U}) {
    for (const std::string& file :
         {"k\0=\0"s, "\0k\0="s, "\xFF\xFE\0\0a\0\0\0"s, "\0\0\xFE\xFF\0\0\0a"s, "a=b\nk\0"s}) {
      EXPECT_TRUE(decoded_in_pieces(file, piece_bytes).contains("holds NUL bytes"));
    }
    for (const char* appended : {"x", "abc\n", "\x3D\xD8", "\x3D\xDE", "\x3D\xD8xy"}) {
      const std::string file = utf16_bytes(u"\uFEFFa\n", true) + appended;
      EXPECT_TRUE(decoded_in_pieces(file, piece_bytes).contains("not valid UTF-16"));
    }
  }
}

TEST(text_encoding, hands_out_a_complete_line_without_waiting_for_more) {
  EXPECT_EQ(TextDecoder(TextDecoder::LineEnds::line_feeds).decode("ls\n", false).value_or(""), "ls\n");
  EXPECT_EQ(
      TextDecoder(TextDecoder::LineEnds::line_feeds).decode(utf16_bytes(u"\uFEFFls\r\n", true), false).value_or(""),
      "ls\n");
  EXPECT_EQ(TextDecoder(TextDecoder::LineEnds::line_feeds).decode("x", true).value_or(""), "x");
}

}  // namespace
}  // namespace quorate
