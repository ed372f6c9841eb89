#pragma once

// Small pieces of text that several answers share.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/ids.hpp"

namespace quorate::admin {

// Formats numerator / denominator with one to four decimals, rounded half up, and never as an exponent or NaN
// (operations 2.4, 2.9). Returns "0.0" if the denominator is 0.
[[nodiscard]] std::string decimal(std::uint64_t numerator, std::uint64_t denominator);

// Returns a text such as "Sat Nov 21 12:48:39 UTC 2026".
[[nodiscard]] std::string date_text(WallTime time);

// Makes text from a client or a setting safe for one line of a terminal. Control characters could forge lines or
// control the terminal, so each becomes '?'. Bytes that are not UTF-8 become U+FFFD.
[[nodiscard]] std::string one_line(std::string_view text);

// Builds an answer of bounded size (S-112). Lines are never split, and the text ends before the first that does not
// fit.
class CappedText {
 public:
  explicit CappedText(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // Returns false if the lines do not fit, and for every call after that.
  bool add(std::string_view lines);
  // Marks the text as truncated, for when rows were omitted before they reached add().
  void mark_cut() { cut_ = true; }
  [[nodiscard]] bool is_full() const { return full_; }
  // Returns the text, with a final notice if it was truncated.
  [[nodiscard]] std::string take();

 private:
  std::size_t bytes_max_;
  std::string text_;
  bool full_ = false;
  bool cut_ = false;
};

}  // namespace quorate::admin
