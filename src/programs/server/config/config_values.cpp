#include "programs/server/config/config_values.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/formats/server_line.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"

namespace quorate::server {

namespace {

const Setting& setting_named(std::string_view name) {
  const Setting* setting = find_setting(name);
  ensure(setting != nullptr, "the name is in the settings table");
  return *setting;
}

// Text that is pasted from a web page or a chat often has one of these.
bool has_invisible_space(std::string_view text) {
  constexpr auto spaces = std::to_array<std::string_view>({"\u00A0", "\u2007", "\u200B", "\u202F", "\u2060", "\uFEFF"});
  return std::ranges::any_of(spaces, [text](std::string_view space) { return text.contains(space); });
}

ValueReading read_integer_value(const Setting& setting, const std::string& value) {
  const std::optional<std::int64_t> number = parse_integer(value, setting.kind == Kind::lenient_integer);
  if (!number) {
    return {
        .text = std::nullopt,
        .complaint = fmt::format("\"{}\" is not a whole decimal number{}{}", value,
                                 setting.unit.empty() ? "" : fmt::format(" ({})", setting.unit),
                                 setting.standard.empty() ? "" : fmt::format("; the default is {}", setting.standard))};
  }
  const std::int64_t nearest = std::clamp(*number, setting.minimum, setting.maximum);
  if (nearest == *number || number == parse_integer(setting.standard, false)) {
    return {.text = std::to_string(*number), .complaint = {}};
  }
  return {.text = setting.takes_nearest ? std::optional(std::to_string(nearest)) : std::nullopt,
          .complaint = fmt::format("{} is out of range ({} to {}); the nearest value is {}{}", value, setting.minimum,
                                   setting.maximum, setting.takes_nearest ? "used: " : "", nearest)};
}

}  // namespace

std::optional<std::int64_t> parse_integer(std::string_view text, bool hexadecimal) {
  int base = 10;
  if (hexadecimal && (text.starts_with("0x") || text.starts_with("0X"))) {
    text.remove_prefix(2);
    base = 16;
  }
  if (text.starts_with('+')) {
    text.remove_prefix(1);
  }
  return parse_number<std::int64_t>(text, base);
}

std::optional<double> parse_fraction(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size() ||
      !(number >= -1e18 && number <= 1e18)) {
    return std::nullopt;
  }
  return number;
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> parts;
  for (const std::string_view field : split(text, ',')) {
    if (const std::string_view part = trimmed(field); !part.empty()) {
      parts.emplace_back(part);
    }
  }
  return parts;
}

std::string_view meant_value(std::string_view text) {
  text = trimmed(text.substr(0, std::min({text.find('#'), text.find(" //"), text.find(" !"), text.find(';')})));
  if (text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'')) {
    text = trimmed(text.substr(1, text.size() - 2));
  }
  return text;
}

std::string_view find_slip(std::string_view text) {
  if (has_invisible_space(text)) {
    return "a no-break space or another invisible character in its value";
  }
  constexpr auto comments = std::to_array<std::string_view>({" #", "\t#", "# ", " //", "\t//", "// ", " !", " ;"});
  if (std::ranges::any_of(comments, [text](std::string_view start) { return text.contains(start); })) {
    return "a comment after its value";
  }
  constexpr auto quotes = std::to_array<std::string_view>({"\"", "'", "\u2018", "\u2019", "\u201C", "\u201D"});
  if (std::ranges::any_of(
          quotes, [text](std::string_view quote) { return text.starts_with(quote) || text.ends_with(quote); })) {
    return "quotes around its value";
  }
  return text.ends_with(';') ? "a semicolon after its value" : "";
}

std::optional<bool> meant_boolean(std::string_view text) {
  constexpr std::array<std::string_view, 7> agreeing = {"yes", "true", "on", "1", "y", "enable", "enabled"};
  constexpr std::array<std::string_view, 8> denying = {"no", "false", "off", "0", "n", "disable", "disabled", "none"};
  const std::string word = lower(meant_value(text));
  if (std::ranges::find(agreeing, word) != agreeing.end()) {
    return true;
  }
  return std::ranges::find(denying, word) != denying.end() ? std::optional(false) : std::nullopt;
}

bool reads_as_true(const Setting& setting, std::string_view text) {
  if (setting.kind == Kind::yes_no) {
    return text == "yes" || (text != "no" && setting.standard == "yes");
  }
  return setting.kind == Kind::text ? lower(text) != "false" : lower(text) == "true";
}

ValueReading read_value(const Setting& setting, const std::string& value) {
  if (setting.kind == Kind::integer || setting.kind == Kind::lenient_integer) {
    return read_integer_value(setting, value);
  }
  const std::string folded = lower(value);
  const bool is_boolean = folded == "true" || folded == "false";
  if (setting.kind == Kind::decimal && !parse_fraction(value)) {
    return {.text = std::nullopt, .complaint = fmt::format("\"{}\" is not a number; write one like 0.33", value)};
  }
  if (setting.kind == Kind::boolean && !is_boolean) {
    const std::optional<bool> meant = meant_boolean(value);
    return {.text = std::nullopt,
            .complaint = fmt::format("\"{}\" is neither true nor false; write {}", value,
                                     meant ? fmt::to_string(*meant) : "true or false")};
  }
  if (setting.kind == Kind::lenient && folded != "true") {
    return {.text = "false",
            .complaint = is_boolean
                             ? ""
                             : fmt::format("\"{}\" is read as false, as ZooKeeper does; write true or false", value)};
  }
  if (setting.kind == Kind::yes_no && value != "yes" && value != "no" && folded != setting.standard) {
    return {.text = value,
            .complaint = fmt::format("\"{}\" is read as {}, as ZooKeeper does; write yes or no in lower case", value,
                                     setting.standard)};
  }
  return {.text = value, .complaint = {}};
}

bool may_be_one_host(std::string_view first, std::string_view second) {
  const auto is_number = [](std::string_view host) {
    return host.contains(':') || host.find_first_not_of("0123456789.") == std::string_view::npos;
  };
  const std::optional<net::Address> first_address = net::parse_address(first, 0);
  const std::optional<net::Address> second_address = net::parse_address(second, 0);
  if (first_address && second_address) {
    return *first_address == *second_address;
  }
  if (formats::is_wildcard(first) || formats::is_wildcard(second) || is_number(first) == is_number(second)) {
    const std::string one = lower(first) + ".";
    const std::string other = lower(second) + ".";
    return one == other ||
           (!is_number(first) && !is_number(second) && (one.starts_with(other) || other.starts_with(one)));
  }
  return true;
}

void GivenValues::set(std::string_view name, GivenValue value) {
  set(setting_named(name), std::move(value));
}

const GivenValue* GivenValues::find(const Setting& setting) const {
  const auto found = given_.find(&setting);
  return found == given_.end() ? nullptr : &found->second;
}

const GivenValue* GivenValues::find(std::string_view name) const {
  return find(setting_named(name));
}

std::string GivenValues::text(std::string_view name) const {
  const GivenValue* value = find(name);
  return value != nullptr ? value->text : std::string(setting_named(name).standard);
}

std::int64_t GivenValues::number(std::string_view name) const {
  return parse_integer(text(name), true).value_or(0);
}

double GivenValues::fraction(std::string_view name) const {
  return parse_fraction(text(name)).value_or(0);
}

bool GivenValues::is_true(std::string_view name) const {
  return lower(text(name)) == "true";
}

std::string GivenValues::origin_of(std::string_view name) const {
  const GivenValue* value = find(name);
  return value != nullptr ? value->origin : "default";
}

}  // namespace quorate::server
