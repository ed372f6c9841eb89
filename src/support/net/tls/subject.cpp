#include "support/net/tls/subject.hpp"

#include <algorithm>
#include <array>
#include <openssl/x509.h>
#include <string_view>
#include <utility>
#include <vector>

#include "support/base/text.hpp"

namespace quorate::net::tls {

namespace {

// The attributes that RFC 2253 has keywords for. Java writes all others as numbers.
std::string_view keyword_of(const ASN1_OBJECT* type) {
  constexpr std::array<std::pair<int, std::string_view>, 9> keywords{{{NID_commonName, "CN"},
                                                                      {NID_countryName, "C"},
                                                                      {NID_localityName, "L"},
                                                                      {NID_stateOrProvinceName, "ST"},
                                                                      {NID_organizationName, "O"},
                                                                      {NID_organizationalUnitName, "OU"},
                                                                      {NID_streetAddress, "STREET"},
                                                                      {NID_domainComponent, "DC"},
                                                                      {NID_userId, "UID"}}};
  for (const auto& [id, keyword] : keywords) {
    if (id == ::OBJ_obj2nid(type)) {
      return keyword;
    }
  }
  return {};
}

std::string escaped_value(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \r");
  const std::size_t last = text.find_last_not_of(" \r");
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\0') {
      out += "\\00";
      continue;
    }
    if (at < first || at > last || std::string_view(",=+<>#;\"\\").contains(text[at])) {
      out += '\\';
    }
    out += text[at];
  }
  return out;
}

// "#" and the value's DER encoding in hexadecimal.
std::string encoded_value(const ASN1_STRING* value) {
  unsigned char* der = nullptr;
  const int bytes = ::i2d_ASN1_PRINTABLE(value, &der);
  std::string out =
      "#" + bytes_to_hex({reinterpret_cast<const char*>(der), static_cast<std::size_t>(std::max(bytes, 0))});
  OPENSSL_free(der);
  return out;
}

std::string attribute_of(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = ::X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = ::X509_NAME_ENTRY_get_data(entry);
  const std::string keyword(keyword_of(type));
  if (keyword.empty()) {
    std::array<char, 1024> number{};
    (void)::OBJ_obj2txt(number.data(), number.size(), type, 1);
    return number.data() + ("=" + encoded_value(value));
  }
  unsigned char* text = nullptr;
  const int bytes = ::ASN1_STRING_to_UTF8(&text, value);
  const std::string shown = bytes < 0
                                ? encoded_value(value)
                                : escaped_value({reinterpret_cast<const char*>(text), static_cast<std::size_t>(bytes)});
  OPENSSL_free(text);
  return keyword + "=" + shown;
}

}  // namespace

std::string java_name_of(const X509_name_st* name) {
  std::vector<std::string> parts;
  int previous_set = -1;
  for (int at = 0; at < ::X509_NAME_entry_count(name); ++at) {
    const X509_NAME_ENTRY* entry = ::X509_NAME_get_entry(name, at);
    const int set = ::X509_NAME_ENTRY_set(entry);
    if (std::exchange(previous_set, set) == set) {
      parts.back() += "+" + attribute_of(entry);
    } else {
      parts.push_back(attribute_of(entry));
    }
  }
  std::string out;
  for (; !parts.empty(); parts.pop_back()) {
    append_item(out, parts.back(), ",");
  }
  return out;
}

}  // namespace quorate::net::tls
