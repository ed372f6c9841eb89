#include "zookeeper/admin/text.hpp"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <utility>

#include "support/base/utf8.hpp"
#include "support/net/time_text.hpp"

namespace quorate::admin {

std::string decimal(std::uint64_t numerator, std::uint64_t denominator) {
  if (denominator == 0) {
    return "0.0";
  }
  std::uint64_t whole = numerator / denominator;
  const double rest = static_cast<double>(numerator % denominator) / static_cast<double>(denominator);
  auto digits = static_cast<std::uint64_t>(std::floor((rest * 10000) + 0.5));
  if (digits == 10000) {
    ++whole;
    digits = 0;
  }
  std::string text = fmt::format("{}.{:04}", whole, digits);
  while (text.ends_with('0') && !text.ends_with(".0")) {
    text.pop_back();
  }
  return text;
}

std::string date_text(WallTime time) {
  constexpr std::int64_t latest_ms = 253402300799000;  // The last second of 9999.
  return net::utc_text(WallTime{std::clamp<std::int64_t>(raw(time), 0, latest_ms)}, "%a %b %d %T UTC %Y");
}

std::string one_line(std::string_view text) {
  std::string storage;
  std::string safe;
  safe.reserve(text.size());
  for (std::string_view rest = as_utf8(text, storage); !rest.empty();) {
    const std::size_t control = control_bytes(rest, /*with_line_separators=*/true);
    safe += control > 0 ? '?' : rest.front();
    rest.remove_prefix(std::max<std::size_t>(control, 1));
  }
  return safe;
}

bool CappedText::add(std::string_view lines) {
  if (full_ || lines.size() > bytes_max_ - text_.size()) {
    full_ = true;
    return false;
  }
  text_.append(lines);
  return true;
}

std::string CappedText::take() {
  if (full_ || cut_) {
    text_.append("(cut: more than one answer may carry)\n");
  }
  return std::move(text_);
}

}  // namespace quorate::admin
