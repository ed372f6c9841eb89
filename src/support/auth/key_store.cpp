#include "support/auth/key_store.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <optional>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

#include "support/auth/jks.hpp"
#include "support/auth/pkcs12.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::auth {

namespace {

enum class StoreUse : std::uint8_t { key, trust };

using Certificates = std::vector<OpenSslPtr<X509>>;

struct KeyEntry {
  OpenSslPtr<EVP_PKEY> key;
  Certificates chain;  // The key's own certificate first.
};

// A key store uses only `keys`, and a trust store uses only the other fields.
struct StoreItems {
  std::vector<KeyEntry> keys;
  Certificates trusted;
  std::vector<OpenSslPtr<X509_CRL>> revocation_lists;
  Certificates of_keys;  // Each key's own certificate.
  Certificates others;   // The rest of the keys' chains.
};

std::unexpected<Error> unusable_store(std::string reason) {
  ::ERR_clear_error();
  return failure(ErrorCode::invalid, std::move(reason));
}

std::unexpected<Error> wrong_store_password(const std::string& password) {
  if (password.ends_with(' ') || password.ends_with('\t') || password.ends_with('\r')) {
    return unusable_store("cannot be opened: the password is wrong, probably because it ends in a blank or a CR");
  }
  return unusable_store(password.empty() ? "needs a password"
                                         : "cannot be opened: the password is wrong, or the file is damaged");
}

OpenSslPtr<BIO> source_of(std::string_view bytes) {
  return OpenSslPtr<BIO>(::BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

std::unexpected<Error> too_many_keys() {
  return unusable_store("has more than " + std::to_string(store_keys_max) + " keys");
}

OpenSslPtr<X509> shared(X509* certificate) {
  (void)::X509_up_ref(certificate);
  return OpenSslPtr<X509>(certificate);
}

bool is_among(const X509* certificate, const Certificates& all) {
  return std::ranges::any_of(all, [certificate](const auto& each) { return ::X509_cmp(each.get(), certificate) == 0; });
}

bool is_issued_by(X509* certificate, const X509* issuer) {
  return ::X509_NAME_cmp(::X509_get_issuer_name(certificate), ::X509_get_subject_name(issuer)) == 0 &&
         ::X509_verify(certificate, ::X509_get0_pubkey(issuer)) == 1;
}

// Builds the chain of the key's certificate and its issuers. The file's other certificates must not be sent to the
// peer.
KeyEntry entry_of(EVP_PKEY* key, X509* own, const Certificates& all) {
  constexpr std::size_t chain_length_max = 10;  // Java accepts no more.
  (void)::EVP_PKEY_up_ref(key);
  KeyEntry entry{.key = OpenSslPtr<EVP_PKEY>(key), .chain = {}};
  entry.chain.push_back(shared(own));
  for (std::size_t at = 0; at < entry.chain.size(); ++at) {
    X509* certificate = entry.chain[at].get();
    if (is_issued_by(certificate, certificate)) {
      continue;
    }
    for (const OpenSslPtr<X509>& issuer : all) {
      if (entry.chain.size() < chain_length_max && !is_among(issuer.get(), entry.chain) &&
          is_issued_by(certificate, issuer.get())) {
        entry.chain.push_back(shared(issuer.get()));
      }
    }
  }
  return entry;
}

// Adds one entry for each certificate of the key, because a file may contain both an old and a renewed certificate.
void add_entries(EVP_PKEY* key, const Certificates& all, std::vector<KeyEntry>& into) {
  for (const OpenSslPtr<X509>& certificate : all) {
    if (into.size() <= store_keys_max && ::X509_check_private_key(certificate.get(), key) == 1) {
      into.push_back(entry_of(key, certificate.get(), all));
    }
  }
}

int supply_store_password(char* into, int size, int /*is_writing*/, void* argument) {
  const std::string& password = *static_cast<const std::string*>(argument);
  if (password.size() > static_cast<std::size_t>(size)) {
    return -1;
  }
  std::ranges::copy(password, into);
  return static_cast<int>(password.size());
}

// Reads all PEM items of one kind, and skips the others. Returns false if an item is damaged.
template <class T, class Read>
bool read_all_pem(std::string_view text, std::string password, Read read, std::vector<OpenSslPtr<T>>& into) {
  const OpenSslPtr<BIO> source = source_of(text);
  ::ERR_clear_error();
  while (T* item = read(source.get(), nullptr, supply_store_password, &password)) {
    into.emplace_back(item);
  }
  return ERR_GET_REASON(::ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

// Normalizes PEM text that Java accepts but OpenSSL would silently skip. Files joined with `cat` may have byte order
// marks in the middle or lack a line feed between them, and text pasted into YAML or XML is indented.
std::string tidied_pem(std::string_view text) {
  std::string tidy;
  while (!text.empty()) {
    std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const bool is_crlf = text.substr(end).starts_with("\r\n");
    std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + (is_crlf ? 2 : 1), text.size()));
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    while ((end = line.find("-----BEGIN ", 1)) != std::string_view::npos) {
      const std::string_view before = line.substr(0, end);
      tidy.append(before.substr(0, before.find(byte_order_mark))).append("\n");
      line.remove_prefix(end);
    }
    tidy.append(line).append("\n");
  }
  return tidy;
}

Result<std::vector<KeyEntry>> keys_of_pem(std::string_view text, std::string password, const Certificates& all) {
  std::vector<KeyEntry> entries;
  std::optional<Error> problem;
  std::size_t count = 0;
  for (std::size_t at = text.find("-----BEGIN "); at != std::string_view::npos;) {
    const std::size_t begin = std::exchange(at, text.find("-----BEGIN ", at + 1));
    const std::string_view block = text.substr(begin, at - begin);
    if (!block.substr(0, block.find('\n')).contains("PRIVATE KEY-----")) {
      continue;
    }
    if (++count > store_keys_max) {
      return too_many_keys();
    }
    OpenSslPtr<EVP_PKEY> key;
    const auto read_key = [&] {
      key.reset(::PEM_read_bio_PrivateKey(source_of(block).get(), nullptr, supply_store_password, &password));
      return key != nullptr;
    };
    if (read_key() || (load_legacy_algorithms() && read_key())) {
      add_entries(key.get(), all, entries);
      problem = problem.value_or(unusable_store("contains no certificate for its private key").error());
    } else {
      problem =
          (block.contains("ENCRYPTED") ? wrong_store_password(password) : unusable_store("has a damaged private key"))
              .error();
    }
  }
  if (entries.empty() && problem) {
    return std::unexpected(std::move(*problem));
  }
  return entries;
}

Result<StoreItems> items_of_pem(std::string_view text, const std::string& password, StoreUse use) {
  StoreItems items;
  if (!read_all_pem(text, password, ::PEM_read_bio_X509_AUX, items.trusted) ||
      !read_all_pem(text, password, ::PEM_read_bio_X509_CRL, items.revocation_lists)) {
    return unusable_store("has a damaged certificate or revocation list");
  }
  if (use == StoreUse::trust) {
    return items;
  }
  Result<std::vector<KeyEntry>> keys = keys_of_pem(text, password, items.trusted);
  if (!keys) {
    return std::unexpected(keys.error());
  }
  StoreItems only_keys;
  only_keys.keys = std::move(*keys);
  return only_keys;
}

// Like ZooKeeper, this trusts only the certificates that are marked as trusted. The exception is a file with neither
// marks nor keys, from `openssl pkcs12 -export -nokeys`. ZooKeeper cannot use such a file, and here all of its
// certificates are trusted.
StoreItems trusted_of_pkcs12(const Pkcs12Entries& entries) {
  const bool is_plain_list =
      entries.keys.empty() && std::ranges::none_of(entries.certificates, &Pkcs12Entries::Certificate::is_trusted);
  StoreItems items;
  for (const Pkcs12Entries::Key& key : entries.keys) {
    if (X509* own = entries.certificate_of(key); own != nullptr) {
      items.of_keys.push_back(shared(own));
    }
  }
  for (const Pkcs12Entries::Certificate& each : entries.certificates) {
    if (each.is_trusted || is_plain_list) {
      items.trusted.push_back(shared(each.certificate.get()));
    } else if (!is_among(each.certificate.get(), items.of_keys)) {
      items.others.push_back(shared(each.certificate.get()));
    }
  }
  return items;
}

Result<StoreItems> items_of_pkcs12(std::string_view bytes, const std::string& password, StoreUse use) {
  const Result<Pkcs12Entries> entries = parse_pkcs12(bytes, password, use == StoreUse::key ? store_keys_max : 0);
  if (!entries && entries.error().code == ErrorCode::unsupported) {
    return unusable_store(entries.error().message);
  }
  if (!entries) {
    return entries.error().code == ErrorCode::refused ? wrong_store_password(password)
                                                      : unusable_store("is not a PEM, PKCS12 or JKS file");
  }
  if (entries->keys.size() > store_keys_max) {
    return too_many_keys();
  }
  if (use == StoreUse::trust) {
    return trusted_of_pkcs12(*entries);
  }
  Certificates all;
  for (const Pkcs12Entries::Certificate& each : entries->certificates) {
    all.push_back(shared(each.certificate.get()));
  }
  StoreItems items;
  bool has_open_key = false;
  for (const Pkcs12Entries::Key& each : entries->keys) {
    X509* own = entries->certificate_of(each);
    has_open_key = has_open_key || each.key;
    if (each.key && own != nullptr && ::X509_check_private_key(own, each.key.get()) == 1) {
      items.keys.push_back(entry_of(each.key.get(), own, all));
    } else if (each.key) {
      add_entries(each.key.get(), all, items.keys);
    }
  }
  if (items.keys.empty() && !entries->keys.empty()) {
    return unusable_store(has_open_key ? "contains no certificate for its private key"
                                       : "has a private key that this password does not open");
  }
  return items;
}

Result<Certificates> certificates_of(const JksEntry& entry) {
  Certificates certificates;
  for (const std::string_view der : entry.certificates) {
    if (der.empty() || !certificates.emplace_back(::d2i_X509_bio(source_of(der).get(), nullptr))) {
      return unusable_store("has a damaged certificate");
    }
  }
  return certificates;
}

Result<KeyEntry> key_of_jks(const JksEntry& entry, const std::string& password, Certificates chain) {
  const Result<std::string> der = recover_jks_key(entry.protected_key, password);
  if (!der) {
    return std::unexpected(der.error());
  }
  OpenSslPtr<EVP_PKEY> key(::d2i_PrivateKey_bio(source_of(*der).get(), nullptr));
  if (!key || chain.empty() || ::X509_check_private_key(chain.front().get(), key.get()) != 1) {
    return unusable_store(key ? "contains no certificate for its private key" : "has a damaged private key");
  }
  return KeyEntry{.key = std::move(key), .chain = std::move(chain)};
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
  std::optional<Error> problem;  // A key with a different password is an error only if no other key is usable.
  for (const JksEntry& entry : *entries) {
    if (use == StoreUse::key && entry.protected_key.empty()) {
      continue;
    }
    Result<Certificates> chain = certificates_of(entry);
    if (!chain) {
      return std::unexpected(chain.error());
    }
    if (use == StoreUse::trust) {
      Certificates& of_first = entry.protected_key.empty() ? items.trusted : items.of_keys;
      for (std::size_t at = 0; at < chain->size(); ++at) {
        (at == 0 ? of_first : items.others).push_back(std::move((*chain)[at]));
      }
    } else if (Result<KeyEntry> key = key_of_jks(entry, password, std::move(*chain))) {
      items.keys.push_back(std::move(*key));
    } else {
      problem = key.error();
    }
  }
  if (items.keys.empty() && problem) {
    return std::unexpected(std::move(*problem));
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
  // PEM that is appended to a file in UTF-16 would be skipped, although it may revoke a certificate.
  if (bytes.contains("-----BEGIN ") && bytes.contains('\0')) {
    return unusable_store("holds both PEM text and NUL bytes; save all of it as UTF-8");
  }
  const Result<std::string> text = decode_text(bytes);
  constexpr char der_sequence = 0x30;  // The first byte of a PKCS12 file, which is binary and contains UTF-16 names.
  if (!text && bytes.front() != der_sequence) {
    return unusable_store("cannot be read as text: " + text.error().message);
  }
  return text && text->contains("-----BEGIN ") ? items_of_pem(tidied_pem(*text), password, use)
                                               : items_of_pkcs12(bytes, password, use);
}

Result<std::string> pem_of(const StoreItems& items) {
  const OpenSslPtr<BIO> out(::BIO_new(::BIO_s_mem()));
  const auto write_all = [&out](const Certificates& certificates) {
    return std::ranges::all_of(certificates,
                               [&out](const auto& each) { return ::PEM_write_bio_X509(out.get(), each.get()) == 1; });
  };
  bool is_written = write_all(items.trusted);
  for (const KeyEntry& entry : items.keys) {
    is_written = is_written &&
                 ::PEM_write_bio_PrivateKey(out.get(), entry.key.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
                 write_all(entry.chain);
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
  if (items->keys.empty() || items->keys.size() > store_keys_max) {
    return items->keys.empty() ? unusable_store("contains no private key") : too_many_keys();
  }
  return pem_of(*items);
}

Result<std::string> decode_trust_store(std::string_view bytes, const std::string& password) {
  Result<StoreItems> items = items_of(bytes, password, StoreUse::trust);
  if (!items) {
    return std::unexpected(items.error());
  }
  // Unlike ZooKeeper, fall back to the keys' own certificates. This suits servers that share one key.
  if (items->trusted.empty()) {
    items->trusted = std::move(items->of_keys);
  }
  if (items->trusted.empty()) {
    return unusable_store("contains no certificate");
  }
  return pem_of(*items);
}

std::size_t count_untrusted_authorities(const StoreContent& trust_store) {
  const Result<StoreItems> items = items_of(trust_store.bytes, trust_store.password, StoreUse::trust);
  // Do not count a certificate whose issuer is also in the file, because its trust depends on that issuer.
  const auto is_untrusted = [&items](const OpenSslPtr<X509>& each) {
    const auto is_issuer = [&each](const OpenSslPtr<X509>& other) {
      return other != each && is_issued_by(each.get(), other.get());
    };
    return !is_among(each.get(), items->trusted) && std::ranges::none_of(items->trusted, is_issuer) &&
           std::ranges::none_of(items->others, is_issuer);
  };
  return items ? static_cast<std::size_t>(std::ranges::count_if(items->others, is_untrusted)) : 0;
}

Result<StoreContent> read_store(const StoreFile& file) {
  Result<std::string> bytes = read_store_file(file.path);
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  StoreContent content{.bytes = std::move(*bytes), .password = file.password};
  if (!file.password_path.empty()) {
    const Result<std::string> saved = read_store_file(file.password_path);
    if (!saved) {
      return std::unexpected(saved.error());
    }
    const Result<std::string> text = decode_text(*saved);
    if (!text) {
      return failure(ErrorCode::invalid, file.password_path + ": " + text.error().message);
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
