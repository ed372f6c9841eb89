#include "zookeeper/replica/front/auth/digest.hpp"

#include <array>
#include <openssl/evp.h>
#include <optional>

#include "support/base/ensure.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t base64_bytes_max = 4 * ((EVP_MAX_MD_SIZE + 2) / 3) + 1;

std::optional<std::string> hash_of(ByteView secret, const std::string& algorithm) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  std::size_t bytes = 0;
  if (EVP_Q_digest(nullptr, algorithm.c_str(), nullptr, secret.data(), secret.size(), hash.data(), &bytes) != 1 ||
      bytes == 0) {
    return std::nullopt;
  }
  std::array<unsigned char, base64_bytes_max> text{};
  const int length = EVP_EncodeBlock(text.data(), hash.data(), static_cast<int>(bytes));
  ensure(length > 0 && static_cast<std::size_t>(length) < text.size(), "the base64 text of a hash fits the buffer");
  return std::string(text.begin(), text.begin() + length);
}

}  // namespace

bool is_digest_algorithm(const std::string& algorithm) {
  return hash_of("", algorithm).has_value();
}

std::string digest_id(ByteView secret, const std::string& algorithm) {
  const std::optional<std::string> hash = hash_of(secret, algorithm);
  ensure(hash.has_value(), "hashing with an available algorithm succeeds");
  return std::string(secret.substr(0, secret.find(':'))) + ":" + *hash;
}

}  // namespace quorate::replica
