#include "support/auth/jks.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include "support/base/ensure.hpp"

namespace quorate::auth {

namespace {

constexpr std::size_t sha1_bytes = 20;
constexpr std::string_view key_protector_id = "1.3.6.1.4.1.42.2.17.1.1";

// After a read beyond the end, every read returns nothing.
class JksCursor {
 public:
  explicit JksCursor(std::string_view bytes) : rest_(bytes) {}

  std::string_view take(std::size_t count) {
    is_short_ = is_short_ || count > rest_.size();
    const std::string_view taken = is_short_ ? std::string_view() : rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    return taken;
  }
  std::uint32_t number(std::size_t bytes) {
    std::uint32_t value = 0;
    for (const char byte : take(bytes)) {
      value = value << 8U | static_cast<unsigned char>(byte);
    }
    return value;
  }
  std::string_view with_length(std::size_t length_bytes) { return take(number(length_bytes)); }
  [[nodiscard]] bool is_short() const { return is_short_; }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }

 private:
  std::string_view rest_;
  bool is_short_ = false;
};

std::string sha1_of(std::string_view bytes) {
  std::string digest(sha1_bytes, '\0');
  ensure(::EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr,
                      ::EVP_sha1(), nullptr) == 1,
         "OpenSSL has SHA-1");
  return digest;
}

std::string utf16_of(std::string_view password) {
  int bytes = 0;
  unsigned char* text =
      ::OPENSSL_utf82uni(password.empty() ? "" : password.data(), static_cast<int>(password.size()), nullptr, &bytes);
  std::string out;
  if (text != nullptr) {
    out.assign(reinterpret_cast<const char*>(text), static_cast<std::size_t>(bytes - 2));  // Without the terminator.
  }
  OPENSSL_free(text);
  return out;
}

// Returns the encrypted bytes of an EncryptedPrivateKeyInfo, or an empty string unless it uses the JDK's own algorithm.
std::string protected_octets_of(std::string_view der) {
  const auto* next = reinterpret_cast<const unsigned char*>(der.data());
  const std::unique_ptr<X509_SIG, decltype(&::X509_SIG_free)> info(
      ::d2i_X509_SIG(nullptr, &next, static_cast<long>(der.size())), ::X509_SIG_free);
  if (!info) {
    ::ERR_clear_error();
    return {};
  }
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* octets = nullptr;
  ::X509_SIG_get0(info.get(), &algorithm, &octets);
  std::array<char, 64> id{};
  (void)::OBJ_obj2txt(id.data(), id.size(), algorithm->algorithm, 1);
  if (id.data() != key_protector_id || octets->length <= 0) {
    return {};
  }
  return {reinterpret_cast<const char*>(octets->data), static_cast<std::size_t>(octets->length)};
}

}  // namespace

bool is_jks(std::string_view bytes) {
  return bytes.starts_with("\xFE\xED\xFE\xED");
}

Result<std::vector<JksEntry>> parse_jks(std::string_view bytes) {
  JksCursor in(bytes);
  (void)in.take(4);
  const std::uint32_t version = in.number(4);
  if (!is_jks(bytes) || (version != 1 && version != 2)) {
    return failure(ErrorCode::invalid, "is not a JKS file of version 1 or 2");
  }
  std::vector<JksEntry> entries;
  for (std::uint32_t count = in.number(4); count > 0 && !in.is_short(); --count) {
    const std::uint32_t tag = in.number(4);
    (void)in.with_length(2);
    (void)in.take(8);
    if (tag != 1 && tag != 2 && !in.is_short()) {
      return failure(ErrorCode::corrupt, "is damaged: it has an entry of the unknown type " + std::to_string(tag));
    }
    JksEntry& entry = entries.emplace_back();
    if (tag == 1) {
      entry.protected_key = in.with_length(4);
    }
    for (std::uint32_t chain = tag == 1 ? in.number(4) : 1; chain > 0 && !in.is_short(); --chain) {
      (void)in.with_length(version == 2 ? 2 : 0);
      entry.certificates.push_back(in.with_length(4));
    }
  }
  if (in.is_short() || in.left() != sha1_bytes) {
    return failure(ErrorCode::corrupt, "is damaged: its length does not match its entries");
  }
  return entries;
}

bool verify_jks(std::string_view bytes, std::string_view password) {
  const std::size_t body = bytes.size() - std::min(bytes.size(), sha1_bytes);
  return sha1_of(utf16_of(password).append("Mighty Aphrodite").append(bytes.substr(0, body))) == bytes.substr(body);
}

// A protected key has three parts: a salt, the key XORed with a SHA-1 chain that starts from the salt, and a hash of
// the key.
Result<std::string> recover_jks_key(std::string_view protected_key, std::string_view password) {
  const std::string octets = protected_octets_of(protected_key);
  if (octets.size() <= 2 * sha1_bytes) {
    return failure(ErrorCode::corrupt, "has a private key that is not protected as JKS prescribes");
  }
  const std::string secret = utf16_of(password);
  std::string key = octets.substr(sha1_bytes, octets.size() - 2 * sha1_bytes);
  std::string mask = octets.substr(0, sha1_bytes);
  for (std::size_t at = 0; at < key.size(); ++at) {
    if (at % sha1_bytes == 0) {
      mask = sha1_of(mask.insert(0, secret));
    }
    key[at] = static_cast<char>(key[at] ^ mask[at % sha1_bytes]);
  }
  if (!octets.ends_with(sha1_of(secret + key))) {
    return failure(
        ErrorCode::invalid,
        "has a private key whose password differs from the store's; make them equal with keytool -keypasswd");
  }
  return key;
}

}  // namespace quorate::auth
