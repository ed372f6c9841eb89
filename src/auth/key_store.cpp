#include "auth/key_store.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

#include "auth/jks.hpp"

namespace quorate::auth {

namespace {

struct OpenSslFree {
  void operator()(BIO* bio) const { ::BIO_free(bio); }
  void operator()(X509* certificate) const { ::X509_free(certificate); }
  void operator()(X509_CRL* list) const { ::X509_CRL_free(list); }
  void operator()(EVP_PKEY* key) const { ::EVP_PKEY_free(key); }
  void operator()(PKCS12* store) const { ::PKCS12_free(store); }
};
template <class T>
using OpenSslPtr = std::unique_ptr<T, OpenSslFree>;

enum class StoreUse : std::uint8_t { key, trust };

struct StoreItems {
  OpenSslPtr<EVP_PKEY> key;
  std::vector<OpenSslPtr<X509>> certificates;
  std::vector<OpenSslPtr<X509_CRL>> revocation_lists;
};

std::unexpected<Error> unusable_store(std::string reason) {
  ::ERR_clear_error();
  return failure(ErrorCode::invalid, std::move(reason));
}

std::unexpected<Error> wrong_store_password(const std::string& password) {
  return unusable_store(password.empty() ? "needs a password"
                                         : "cannot be opened: the password is wrong, or the file is damaged");
}

OpenSslPtr<BIO> source_of(std::string_view bytes) {
  return OpenSslPtr<BIO>(::BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

// Java 8 and OpenSSL 1.1 encrypt stores with RC2 or DES, which OpenSSL 3 has in a provider of its own. That is loaded
// only after a store has failed without it.
bool load_legacy_algorithms() {
  static const OSSL_PROVIDER* const provider = ::OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
  return provider != nullptr;
}

int supply_store_password(char* into, int size, int /*is_writing*/, void* argument) {
  const std::string& password = *static_cast<const std::string*>(argument);
  if (password.size() > static_cast<std::size_t>(size)) {
    return -1;
  }
  std::ranges::copy(password, into);
  return static_cast<int>(password.size());
}

// False if an item is damaged. Items of other kinds are skipped.
template <class T, class Read>
bool read_all_pem(std::string_view text, std::string password, Read read, std::vector<OpenSslPtr<T>>& into) {
  const OpenSslPtr<BIO> source = source_of(text);
  ::ERR_clear_error();
  while (T* item = read(source.get(), nullptr, supply_store_password, &password)) {
    into.emplace_back(item);
  }
  return ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

Result<StoreItems> items_of_pem(std::string_view text, std::string password, StoreUse use) {
  StoreItems items;
  if (!read_all_pem(text, password, ::PEM_read_bio_X509_AUX, items.certificates) ||
      !read_all_pem(text, password, ::PEM_read_bio_X509_CRL, items.revocation_lists)) {
    return unusable_store("has a damaged certificate or revocation list");
  }
  if (use == StoreUse::trust || !text.contains("PRIVATE KEY-----")) {
    return items;
  }
  const auto read_key = [&] {
    items.key.reset(::PEM_read_bio_PrivateKey(source_of(text).get(), nullptr, supply_store_password, &password));
    return items.key != nullptr;
  };
  if (!read_key() && !(load_legacy_algorithms() && read_key())) {
    return text.contains("ENCRYPTED") ? wrong_store_password(password) : unusable_store("has a damaged private key");
  }
  return items;
}

Result<StoreItems> items_of_pkcs12(std::string_view bytes, const std::string& password) {
  const OpenSslPtr<PKCS12> store(::d2i_PKCS12_bio(source_of(bytes).get(), nullptr));
  if (!store) {
    return unusable_store("is not a PEM, PKCS12 or JKS file");
  }
  EVP_PKEY* key = nullptr;
  X509* own = nullptr;
  STACK_OF(X509)* others = nullptr;
  const auto parse = [&] { return ::PKCS12_parse(store.get(), password.c_str(), &key, &own, &others) == 1; };
  const bool is_parsed = parse() || (load_legacy_algorithms() && parse());
  StoreItems items;
  items.key.reset(key);
  if (own != nullptr) {
    items.certificates.emplace_back(own);
  }
  while (X509* other = sk_X509_shift(others)) {
    items.certificates.emplace_back(other);
  }
  sk_X509_free(others);
  if (!is_parsed) {
    return wrong_store_password(password);
  }
  return items;
}

Result<StoreItems> items_of_jks(std::string_view bytes, const std::string& password, StoreUse use) {
  const Result<std::vector<JksEntry>> entries = parse_jks(bytes);
  if (!entries) {
    return std::unexpected(entries.error());
  }
  // As in Java, certificates can be read without the password, which only guards their integrity.
  if ((use == StoreUse::key || !password.empty()) && !verify_jks(bytes, password)) {
    return wrong_store_password(password);
  }
  StoreItems items;
  for (const JksEntry& entry : *entries) {
    if (use == StoreUse::key) {
      if (entry.protected_key.empty() || items.key) {
        continue;
      }
      const Result<std::string> key = recover_jks_key(entry.protected_key, password);
      if (!key) {
        return std::unexpected(key.error());
      }
      items.key.reset(::d2i_PrivateKey_bio(source_of(*key).get(), nullptr));
      if (!items.key) {
        return unusable_store("has a damaged private key");
      }
    }
    for (const std::string_view der : entry.certificates) {
      if (der.empty() || !items.certificates.emplace_back(::d2i_X509_bio(source_of(der).get(), nullptr))) {
        return unusable_store("has a damaged certificate");
      }
      if (use == StoreUse::trust) {
        break;  // Of a key's chain, Java trusts the key's own certificate only.
      }
    }
  }
  return items;
}

Result<StoreItems> items_of(std::string_view bytes, const std::string& password, StoreUse use) {
  if (bytes.empty() || bytes.size() > store_bytes_max) {
    return unusable_store(bytes.empty() ? "is empty" : "is too large for a store");
  }
  if (is_jks(bytes)) {
    return items_of_jks(bytes, password, use);
  }
  return bytes.contains("-----BEGIN ") ? items_of_pem(bytes, password, use) : items_of_pkcs12(bytes, password);
}

Result<std::string> pem_of(const StoreItems& items) {
  const OpenSslPtr<BIO> out(::BIO_new(::BIO_s_mem()));
  bool is_written =
      !items.key || ::PEM_write_bio_PrivateKey(out.get(), items.key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  for (const OpenSslPtr<X509>& certificate : items.certificates) {
    is_written = is_written && ::PEM_write_bio_X509(out.get(), certificate.get()) == 1;
  }
  for (const OpenSslPtr<X509_CRL>& list : items.revocation_lists) {
    is_written = is_written && ::PEM_write_bio_X509_CRL(out.get(), list.get()) == 1;
  }
  if (!is_written) {
    return unusable_store("has a key or a certificate of an unsupported kind");
  }
  ::ERR_clear_error();
  std::string pem(::BIO_ctrl_pending(out.get()), '\0');
  (void)::BIO_read(out.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

Result<std::string> read_store_file(const std::string& path) {
  const auto unreadable = [&path](int error_number) {
    return failure(ErrorCode::not_found, path + " cannot be read: " + std::generic_category().message(error_number));
  };
  // Without O_NONBLOCK, opening a named pipe would wait for a writer.
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (file < 0) {
    return unreadable(errno);
  }
  struct stat facts{};
  const bool is_regular = ::fstat(file, &facts) == 0 && S_ISREG(facts.st_mode);
  std::string bytes;
  std::array<char, 16384> block{};
  ssize_t got = 0;
  while (is_regular && bytes.size() <= store_bytes_max && (got = ::read(file, block.data(), block.size())) > 0) {
    bytes.append(block.data(), static_cast<std::size_t>(got));
  }
  const int error_number = errno;
  (void)::close(file);
  if (got < 0) {
    return unreadable(error_number);
  }
  if (!is_regular || bytes.size() > store_bytes_max) {
    return failure(ErrorCode::invalid, path + (is_regular ? " is larger than 4 MiB" : " is not a regular file"));
  }
  return bytes;
}

Result<std::string> load_store(const StoreFile& file, decltype(&decode_key_store) decode) {
  if (file.path.empty()) {
    return std::string();
  }
  const Result<StoreContent> content = read_store(file);
  if (!content) {
    return std::unexpected(content.error());
  }
  Result<std::string> pem = decode(content->bytes, content->password);
  if (!pem) {
    return failure(pem.error().code, file.path + " " + pem.error().message);
  }
  return pem;
}

}  // namespace

Result<std::string> decode_key_store(std::string_view bytes, const std::string& password) {
  Result<StoreItems> items = items_of(bytes, password, StoreUse::key);
  if (!items) {
    return std::unexpected(items.error());
  }
  if (!items->key) {
    return unusable_store("contains no private key");
  }
  const auto own = std::ranges::find_if(items->certificates, [&items](const OpenSslPtr<X509>& certificate) {
    return ::X509_check_private_key(certificate.get(), items->key.get()) == 1;
  });
  if (own == items->certificates.end()) {
    return unusable_store("contains no certificate for its private key");
  }
  std::rotate(items->certificates.begin(), own, own + 1);
  items->revocation_lists.clear();
  return pem_of(*items);
}

Result<std::string> decode_trust_store(std::string_view bytes, const std::string& password) {
  Result<StoreItems> items = items_of(bytes, password, StoreUse::trust);
  if (!items) {
    return std::unexpected(items.error());
  }
  if (items->certificates.empty()) {
    return unusable_store("contains no certificate");
  }
  items->key.reset();
  return pem_of(*items);
}

Result<StoreContent> read_store(const StoreFile& file) {
  Result<std::string> bytes = read_store_file(file.path);
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  StoreContent content{.bytes = std::move(*bytes), .password = file.password};
  if (!file.password_path.empty()) {
    const Result<std::string> text = read_store_file(file.password_path);
    if (!text) {
      return std::unexpected(text.error());
    }
    content.password = text->substr(0, text->find_first_of("\r\n"));
  }
  return content;
}

Result<std::string> load_key_store(const StoreFile& file) {
  return load_store(file, decode_key_store);
}

Result<std::string> load_trust_store(const StoreFile& file) {
  return load_store(file, decode_trust_store);
}

}  // namespace quorate::auth
