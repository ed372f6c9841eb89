#pragma once

// Java's properties syntax, which zoo.cfg is written in (operations 1.1).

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

  friend bool operator==(const Property&, const Property&) = default;
};

// Returns the properties in the file's order, including duplicate keys. Fails on a malformed \u escape, as Java does,
// on an encoding that decode_text() refuses, and on a key in UTF-16 that is not ASCII.
Result<std::vector<Property>> parse_properties(std::string_view bytes);

// Returns the numbers of the lines whose key a later line sets again. Java keeps only the last value of a key.
std::set<int> overridden_lines(const std::vector<Property>& properties);

}  // namespace quorate::server
