#pragma once

// Key stores and trust stores as ZooKeeper takes them: PEM (the key may be encrypted), PKCS12 and JKS. The format is
// recognised by the content. Results are PEM text for net::tls::Options. Errors never contain a password or a key.

#include <cstddef>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace quorate::auth {

inline constexpr std::size_t store_bytes_max = 4U << 20;

// The store's first private key, unencrypted, then its certificate, then the rest of the chain.
Result<std::string> decode_key_store(std::string_view bytes, const std::string& password);
// The store's certificates, and the revocation lists of a PEM file.
Result<std::string> decode_trust_store(std::string_view bytes, const std::string& password);

// Where a store is, and how it is opened.
struct StoreFile {
  std::string path;  // Empty: there is none.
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

// read_store(), then decode. The result is empty if the path is. Errors name the file.
Result<std::string> load_key_store(const StoreFile& file);
Result<std::string> load_trust_store(const StoreFile& file);

}  // namespace quorate::auth
