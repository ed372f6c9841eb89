#include "support/base/text_encoding.hpp"

#include <cstddef>
#include <cwchar>
#include <locale>
#include <utility>

namespace quorate {

void append_utf8(std::string& out, char32_t code) {
  if (code < 0x80) {
    out.push_back(static_cast<char>(code));
    return;
  }
  const unsigned following = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>((0xFF80U >> following) | (code >> (6 * following))));
  for (unsigned left = following; left > 0; --left) {
    out.push_back(static_cast<char>(0x80U | ((code >> (6 * (left - 1))) & 0x3FU)));
  }
}

Result<std::string> TextDecoder::decode(std::string_view bytes, bool is_last) {
  held_ += bytes;
  if (encoding_ == Encoding::unknown) {
    const bool may_become_mark =
        held_.size() < byte_order_mark.size() && (held_.empty() || static_cast<unsigned char>(held_[0]) >= 0xEF);
    if (may_become_mark && !is_last) {
      return std::string();
    }
    if (held_.starts_with("\xFF\xFE") || held_.starts_with("\xFE\xFF")) {
      encoding_ = held_[0] == '\xFF' ? Encoding::utf16_little : Encoding::utf16_big;
      held_.erase(0, 2);
    } else {
      encoding_ = Encoding::utf8;
      held_.erase(0, held_.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
    }
  }
  Result<std::string> piece = encoding_ == Encoding::utf8 ? std::exchange(held_, {}) : take_utf16(is_last);
  if (piece && piece->contains('\0')) {
    return failure(
        ErrorCode::invalid,
        "the file holds NUL bytes, so it is not text in UTF-8, or in UTF-16 with a byte order mark; save it as UTF-8");
  }
  if (!piece || line_ends_ == LineEnds::as_saved || (!has_carriage_return_ && !piece->contains('\r'))) {
    return piece;
  }
  std::string text;
  for (const char character : *piece) {
    if (std::exchange(has_carriage_return_, character == '\r') && character != '\n') {
      text += '\r';
    }
    if (!has_carriage_return_) {
      text += character;
    }
  }
  return text;
}

Result<std::string> TextDecoder::take_utf16(bool is_last) {
  std::u16string units;
  for (std::size_t at = 0; at + 1 < held_.size(); at += 2) {
    const auto first = static_cast<unsigned char>(held_[at]);
    const auto second = static_cast<unsigned char>(held_[at + 1]);
    units += static_cast<char16_t>(encoding_ == Encoding::utf16_big ? (first * 256) + second : (second * 256) + first);
    ends_in_narrow_line_ = first != '\0' && second == '\n';
  }
  // The standard library converts, because the client library has to build without Boost.
  const auto& converter = std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic());
  std::u8string text(3 * units.size(), u8'\0');
  std::mbstate_t state{};
  const char16_t* read = nullptr;
  char8_t* written = nullptr;
  const auto outcome = converter.out(state, units.data(), units.data() + units.size(), read, text.data(),
                                     text.data() + text.size(), written);
  held_.erase(0, 2 * static_cast<std::size_t>(read - units.data()));
  // An ASCII line that `echo` has appended to a UTF-16 file would decode as Chinese characters and be silently lost, so
  // such a file is refused too.
  if (outcome == std::codecvt_base::error || (is_last && (!held_.empty() || ends_in_narrow_line_))) {
    return failure(ErrorCode::invalid, "the file starts as UTF-16 but is not valid UTF-16; save it as UTF-8");
  }
  return std::string(text.data(), written);
}

Result<std::string> decode_text(std::string_view bytes) {
  Result<std::string> text = TextDecoder(TextDecoder::LineEnds::as_saved).decode(bytes, true);
  std::size_t start = 0;
  while (text && text->compare(start, byte_order_mark.size(), byte_order_mark) == 0) {
    start += byte_order_mark.size();  // A conversion may have added a second mark.
  }
  return text ? text->substr(start) : text;
}

}  // namespace quorate
