#pragma once

// Key stores and trust stores as ZooKeeper takes them: PEM (the key may be encrypted), PKCS12 and JKS. The format is
// recognised by the content. PEM and password files are UTF-8 or UTF-16. Results are PEM text for net::tls::Options.
// Errors never contain a password or a key.

#include <cstddef>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::auth {

inline constexpr std::size_t store_bytes_max = 4U << 20;
inline constexpr std::size_t store_keys_max = 256;

// Returns each private key that the password opens, unencrypted and followed by its certificate and its issuers.
Result<std::string> decode_key_store(std::string_view bytes, const std::string& password);
// Returns the trusted certificates, and for a PEM file also the revocation lists. In PKCS12 and JKS, only entries
// marked as trusted count, as in ZooKeeper. If there are none, the keys' own certificates are used.
Result<std::string> decode_trust_store(std::string_view bytes, const std::string& password);

// Where a store is, and how it is opened.
struct StoreFile {
  std::string path;  // Empty if no store is configured.
  std::string password;
  std::string password_path;  // A file whose first line is the password; takes precedence.
};

// A store as it was read, not yet decoded. Comparing two tells cheaply whether the files have changed.
struct StoreContent {
  std::string bytes;
  std::string password;

  friend bool operator==(const StoreContent&, const StoreContent&) = default;
};
// Only regular files of at most store_bytes_max are read. Errors name the file.
Result<StoreContent> read_store(const StoreFile& file);

// Counts the CA certificates in a trust store that are not trusted, because they appear only in a key's chain.
std::size_t count_untrusted_authorities(const StoreContent& trust_store);

// These read and decode a store. The result is empty if the path is empty. Errors name the file.
Result<std::string> load_key_store(const StoreFile& file);
Result<std::string> load_trust_store(const StoreFile& file);

}  // namespace quorate::auth
