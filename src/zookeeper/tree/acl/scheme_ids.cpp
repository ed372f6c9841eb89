#include "zookeeper/tree/acl/scheme_ids.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "support/base/text.hpp"

namespace quorate::tree {
namespace {

void skip_name_blanks(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \n"), text.size()));
}

bool is_attribute_type(std::string_view written) {
  constexpr auto known = std::to_array<std::string_view>(
      {"CN",        "C",        "L",          "S",     "ST",           "O",   "OU",
       "T",         "IP",       "STREET",     "DC",    "DNQUALIFIER",  "DNQ", "SURNAME",
       "GIVENNAME", "INITIALS", "GENERATION", "EMAIL", "EMAILADDRESS", "UID", "SERIALNUMBER"});
  skip_name_blanks(written);
  const std::string type = upper(written.substr(0, written.find_last_not_of(' ') + 1));
  const std::string_view number = std::string_view(type).substr(type.starts_with("OID.") ? 4 : 0);
  const bool is_oid = number.contains('.') && number.find_first_not_of("0123456789.") == std::string_view::npos &&
                      !number.starts_with('.') && !number.ends_with('.') && !number.contains("..");
  return is_oid || std::ranges::find(known, type) != known.end();
}

// Removes an attribute's value from the front of `text`, up to the next separator. False if it is malformed.
bool take_attribute_value(std::string_view& text) {
  constexpr std::string_view separators = ",;+";
  constexpr std::string_view hexadecimal = "0123456789abcdefABCDEF";
  skip_name_blanks(text);
  const bool is_quoted = text.starts_with('"');
  for (text.remove_prefix(is_quoted ? 1 : 0); !text.empty(); text.remove_prefix(1)) {
    const char c = text[0];
    if (c == '\\') {
      const bool is_pair = text.size() > 2 && hexadecimal.contains(text[1]) && hexadecimal.contains(text[2]);
      if (!is_pair && (text.size() < 2 || !std::string_view(",;+=<>#\\\" \n").contains(text[1]))) {
        return false;
      }
      text.remove_prefix(1);
    } else if (is_quoted && c == '"') {
      text.remove_prefix(1);
      skip_name_blanks(text);
      return text.empty() || separators.contains(text[0]);
    } else if (!is_quoted && (separators.contains(c) || std::string_view("\"<>").contains(c))) {
      return separators.contains(c);
    }
  }
  return !is_quoted;
}

}  // namespace

bool is_principal_name(std::string_view id) {
  const std::size_t at = id.find('@');
  return at == std::string_view::npos ||
         (std::ranges::count(id.substr(0, at), '/') <= 1 && id.find_first_of("/@", at + 1) == std::string_view::npos);
}

bool is_distinguished_name(std::string_view id) {
  if (id.empty()) {
    return true;
  }
  while (true) {
    const std::size_t equals = id.find('=');
    if (equals == std::string_view::npos || !is_attribute_type(id.substr(0, equals))) {
      return false;
    }
    id.remove_prefix(equals + 1);
    if (!take_attribute_value(id)) {
      return false;
    }
    if (id.empty()) {
      return true;
    }
    id.remove_prefix(1);
  }
}

}  // namespace quorate::tree
