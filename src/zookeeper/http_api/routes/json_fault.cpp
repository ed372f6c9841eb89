#include "zookeeper/http_api/routes/json_fault.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "support/base/excerpt.hpp"
#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"
#include "support/base/utf8.hpp"

namespace quorate::http_api {
namespace {

// Accepts every value, and records the parser's error.
class SyntaxChecker final : public nlohmann::json::json_sax_t {
 public:
  std::size_t bytes_read = 0;  // This includes the byte at which the error was found.
  std::string reason;

  bool null() override { return true; }
  bool boolean(bool /*value*/) override { return true; }
  bool number_integer(std::int64_t /*value*/) override { return true; }
  bool number_unsigned(std::uint64_t /*value*/) override { return true; }
  bool number_float(double /*value*/, const std::string& /*text*/) override { return true; }
  bool string(std::string& /*value*/) override { return true; }
  bool binary(binary_t& /*value*/) override { return true; }
  bool start_object(std::size_t /*size*/) override { return true; }
  bool key(std::string& /*name*/) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t /*size*/) override { return true; }
  bool end_array() override { return true; }

  // The library's text is "[ID] PLACE - REASON; last read: 'TOKEN'". The token is left out, because it may be a
  // password.
  bool parse_error(std::size_t at, const std::string& /*token*/, const nlohmann::json::exception& error) override {
    std::string_view text = error.what();
    text = text.substr(0, text.find("; last read"));
    const std::size_t dash = text.find(" - ");
    bytes_read = at;
    reason = excerpt(text.substr(dash == std::string_view::npos ? text.find(' ') + 1 : dash + 3), 120);
    return false;
  }
};

// Describes the place that follows `before`. Columns count characters, as editors do.
std::string place_after(std::string_view before) {
  if (before.starts_with(byte_order_mark)) {
    before.remove_prefix(byte_order_mark.size());
  }
  const std::string_view line = before.substr(before.rfind('\n') + 1);
  const auto begins_character = [](char each) { return (static_cast<unsigned char>(each) & 0xC0U) != 0x80U; };
  return fmt::format("line {}, column {}", std::ranges::count(before, '\n') + 1,
                     std::ranges::count_if(line, begins_character) + 1);
}

}  // namespace

SqueezedJson::SqueezedJson(std::string_view json, std::size_t bytes_max) {
  const auto is_blank = [](char each) { return each == ' ' || each == '\n' || each == '\r' || each == '\t'; };
  text.reserve(std::min(json.size(), bytes_max));
  bool is_in_string = false;
  bool is_escaped = false;
  while (source_bytes < json.size() && text.size() < bytes_max) {
    const char each = json[source_bytes++];
    if (!is_in_string && is_blank(each)) {
      text += ' ';
      source_bytes =
          static_cast<std::size_t>(std::ranges::find_if_not(json.substr(source_bytes), is_blank) - json.begin());
      continue;
    }
    text += each;
    is_in_string = is_in_string != (each == '"' && !is_escaped);
    is_escaped = is_in_string && each == '\\' && !is_escaped;
  }
}

std::string json_fault(std::string_view body) {
  for (std::size_t at = 0; at < body.size();) {
    const std::size_t bytes = static_cast<unsigned char>(body[at]) < 0x80 ? 1 : character_bytes(body.substr(at));
    if (bytes == 0 || body[at] == '\0') {
      return fmt::format("The body is not UTF-8: it has the byte 0x{:02X} at {}. Send it as uncompressed UTF-8.",
                         static_cast<unsigned char>(body[at]), place_after(body.substr(0, at)));
    }
    at += bytes;
  }
  SyntaxChecker checker;
  if (const std::string text = SqueezedJson(body).text;
      trimmed(text).empty() || nlohmann::json::sax_parse(text, &checker)) {
    return "";
  }
  const std::size_t good_bytes = SqueezedJson(body, checker.bytes_read - 1).source_bytes;
  return fmt::format("The body is not valid JSON at {}: {}.", place_after(body.substr(0, good_bytes)), checker.reason);
}

}  // namespace quorate::http_api
