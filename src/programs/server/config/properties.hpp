#pragma once

// Java's properties syntax, which zoo.cfg is written in (operations 1.1).

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::server {

struct Property {
  std::string key;
  std::string value;  // Trimmed, escapes resolved; \uXXXX becomes UTF-8.
  int line = 0;       // The number of its first line, counted from 1.
  // The value's characters that followed a backslash without forming an escape sequence.
  std::string needless_escapes = {};
  // The whole value, if hide_secret() has cut `value`, and otherwise empty. It must never be shown.
  std::string uncut_value = {};

  friend bool operator==(const Property&, const Property&) = default;
};

// Returns the position of the value in text that sets a secret, such as "ssl.keyStore.password=VALUE", wherever that
// key begins. Returns npos if the text has no such key.
[[nodiscard]] std::size_t find_secret(std::string_view text);

// A line with a password may be joined to the line before, and so become part of another key's value, which is logged
// and shown. This replaces the secret and all that follows it in such a value, and then returns the original (S-704).
// Otherwise it returns an empty string.
std::string hide_secret(std::string_view key, std::string& value);

// Returns the properties in the file's order, including duplicate keys. Fails on a malformed \u escape, as Java does,
// on an encoding that decode_text() refuses, and on a key in UTF-16 that is not ASCII. Each value has passed
// hide_secret().
Result<std::vector<Property>> parse_properties(std::string_view bytes);

// Returns the numbers of the lines whose key a later line sets again. Java keeps only the last value of a key.
std::set<int> overridden_lines(const std::vector<Property>& properties);

}  // namespace quorate::server
