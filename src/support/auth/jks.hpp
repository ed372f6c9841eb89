#pragma once

// Java's key store format JKS, read only. All numbers are big-endian:
//
//   file         0xFEEDFEED, version (1 or 2), count, entries, SHA-1(password, "Mighty Aphrodite", all before)
//   entry        tag (1 or 2), alias, 8 bytes of date, then for tag 1: length, protected key, count, certificates;
//                for tag 2: one trusted certificate
//   certificate  type ("X.509"; version 2 only), length, DER
//
// A string's length field takes two bytes, and all other numbers take four. The password is hashed as UTF-16.

#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::auth {

// The views point into the bytes that were parsed.
struct JksEntry {
  std::string_view protected_key;              // Empty in the entry of a trusted certificate.
  std::vector<std::string_view> certificates;  // DER; a key's own certificate first.
};

bool is_jks(std::string_view bytes);
// Checks the structure, not the checksum.
Result<std::vector<JksEntry>> parse_jks(std::string_view bytes);
// Whether the checksum is right. If not, either the password is wrong or the file is damaged.
bool verify_jks(std::string_view bytes, std::string_view password);
// The private key as PKCS #8 in DER.
Result<std::string> recover_jks_key(std::string_view protected_key, std::string_view password);

}  // namespace quorate::auth
