#include "programs/cli/input/text_decoder.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text_encoding.hpp"

namespace quorate::cli {

Result<std::string> TextDecoder::decode(std::string_view bytes, bool is_last) {
  held_ += bytes;
  if (const Result<void> known = encoding_ == Encoding::unknown ? detect(is_last) : Result<void>(); !known) {
    return std::unexpected(known.error());
  }
  if (encoding_ == Encoding::unknown) {
    return std::string();
  }
  Result<std::string> piece = encoding_ == Encoding::utf8 ? std::exchange(held_, {}) : take_utf16(is_last);
  if (!piece || (!has_carriage_return_ && !piece->contains('\r'))) {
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

Result<void> TextDecoder::detect(bool is_last) {
  // Two ASCII bytes are enough to choose UTF-8, so that a short line on a pipe does not wait for more input.
  constexpr std::size_t mark_bytes_max = 4;
  const auto is_ascii = [](unsigned char byte) { return byte > 0 && byte < 0x80; };
  if (!is_last && held_.size() < mark_bytes_max && (held_.size() < 2 || !std::ranges::all_of(held_, is_ascii))) {
    return {};
  }
  using namespace std::string_view_literals;
  if (held_.starts_with("\xFF\xFE\0\0"sv) || held_.starts_with("\0\0\xFE\xFF"sv)) {
    return std::unexpected(decode_text(held_).error());
  }
  if (held_.starts_with("\xFF\xFE") || held_.starts_with("\xFE\xFF")) {
    encoding_ = held_[0] == '\xFF' ? Encoding::utf16_little : Encoding::utf16_big;
    held_.erase(0, 2);
  } else if (held_.size() >= 2 && (held_[0] == '\0') != (held_[1] == '\0')) {
    encoding_ = held_[1] == '\0' ? Encoding::utf16_little : Encoding::utf16_big;
  } else {
    encoding_ = Encoding::utf8;
    held_.erase(0, held_.starts_with(byte_order_mark) ? byte_order_mark.size() : 0);
  }
  return {};
}

Result<std::string> TextDecoder::take_utf16(bool is_last) {
  const bool is_little = encoding_ == Encoding::utf16_little;
  const auto ends_in_high_surrogate = [&](std::size_t end) {
    return end >= 2 && (static_cast<unsigned char>(held_[end - (is_little ? 1 : 2)]) & 0xFCU) == 0xD8U;
  };
  std::size_t end = is_last ? held_.size() : held_.size() - (held_.size() % 2);
  if (!is_last) {
    // decode_text() inspects the last two bytes of a file to detect a line that was appended in a single-byte encoding.
    // If this piece ends like such a line, hold those two bytes back, in case the file ends with them.
    end -= end >= 2 && held_[end - 2] != '\0' && held_[end - 1] == '\n' ? 2U : 0U;
    end -= ends_in_high_surrogate(end) ? 2U : 0U;
  }
  // decode_text() expects a whole file, and treats its first and last bytes specially. Give the piece a byte order mark
  // and pad it with spaces, which are removed again below.
  const std::string space(is_little ? " \0" : "\0 ", 2);
  Result<std::string> text =
      decode_text((is_little ? "\xFF\xFE" : "\xFE\xFF") + space + held_.substr(0, end) + (is_last ? "" : space));
  held_.erase(0, end);
  return text ? text->substr(1, text->size() - (is_last ? 1 : 2)) : text;
}

}  // namespace quorate::cli
