#pragma once

// Parses individual configuration values. Internal to the configuration reader.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/server/config/settings.hpp"

namespace quorate::server {

// Splits a comma-separated list, and drops empty items.
std::vector<std::string> split_list(std::string_view text);

// Parses a decimal integer. If `hexadecimal` is set, the prefix 0x is accepted too.
std::optional<std::int64_t> parse_integer(std::string_view text, bool hexadecimal);
// Parses a number between -1e18 and 1e18, so NaN and infinities are rejected (S-108).
std::optional<double> parse_fraction(std::string_view text);

// Strips quotes, a trailing comment and a semicolon, which users of other file formats may not intend as part of the
// value.
std::string_view meant_value(std::string_view text);
// Returns words such as "a comment after its value" if `text` has something that a properties file keeps as part of the
// value, although the writer probably did not mean that. Otherwise it returns an empty text.
std::string_view find_slip(std::string_view text);
// Returns the intended meaning of a value such as `yes`, `"off"` or `1 # comment`, or nullopt if it is unclear.
std::optional<bool> meant_boolean(std::string_view text);
// Whether the server treats this value of an on/off setting as on.
bool reads_as_true(const Setting& setting, std::string_view text);

// What the server makes of a setting's value.
struct ValueReading {
  std::optional<std::string> text;  // The value to use, or nullopt if the written one is invalid.
  std::string complaint;            // Empty if the value is used as it is written.
};

ValueReading read_value(const Setting& setting, const std::string& value);

// Whether two configured hosts may be the same machine. No DNS lookup is made, so any name matches any IP address, and
// a short name matches the same name in any domain.
bool may_be_one_host(std::string_view first, std::string_view second);

struct GivenValue {
  std::string text;
  std::string origin;
};

// The values from the file and the flags, with defaults for the rest. Every name passed in must be in the settings
// table.
class GivenValues {
 public:
  void set(const Setting& setting, GivenValue value) { given_[&setting] = std::move(value); }
  void set(std::string_view name, GivenValue value);
  [[nodiscard]] const GivenValue* find(const Setting& setting) const;  // Returns nullptr if it was not given.
  [[nodiscard]] const GivenValue* find(std::string_view name) const;

  [[nodiscard]] std::string text(std::string_view name) const;
  [[nodiscard]] std::int64_t number(std::string_view name) const;
  [[nodiscard]] double fraction(std::string_view name) const;
  [[nodiscard]] bool is_true(std::string_view name) const;
  [[nodiscard]] std::string origin_of(std::string_view name) const;

 private:
  std::map<const Setting*, GivenValue> given_;
};

}  // namespace quorate::server
