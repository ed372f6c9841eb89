#include "support/net/tls/certificate.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "support/net/tls/subject.hpp"

namespace quorate::net::tls {

namespace {

std::string_view bytes_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(text)),
          static_cast<std::size_t>(::ASN1_STRING_length(text))};
}

bool matches_host_pattern(std::string_view given_host, std::string_view given_pattern) {
  const std::string host = lower(given_host);
  const std::string pattern = lower(given_pattern);
  const std::size_t star = pattern.find('*');
  if (star == std::string::npos) {
    return host == pattern;
  }
  const std::size_t fixed = pattern.size() - 1;
  return host.size() >= fixed && host.starts_with(pattern.substr(0, star)) &&
         host.ends_with(pattern.substr(star + 1)) && !host.substr(star, host.size() - fixed).contains('.');
}

std::optional<Weakness> unless_allowed(Weakness weakness, bool allows_weak) {
  return allows_weak && !weakness.is_broken ? std::nullopt : std::optional(std::move(weakness));
}

int refuse_password(char* /*into*/, int /*size*/, int /*is_writing*/, void* /*argument*/) {
  return -1;  // Without a callback, OpenSSL would ask on the terminal.
}

Owned<BIO, ::BIO_free> pem_source(std::string_view pem) {
  return Owned<BIO, ::BIO_free>(::BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
}

}  // namespace

Owned<STACK_OF(X509), free_certificate_stack> stack_of(const std::vector<X509*>& certificates) {
  Owned<STACK_OF(X509), free_certificate_stack> stack(sk_X509_new_null());
  for (X509* certificate : certificates) {
    ensure(sk_X509_push(stack.get(), certificate) > 0, "there is memory for a chain");
  }
  return stack;
}

// OpenSSL reports all bits as set for an extension that is absent.
bool permits(X509* certificate, Purpose purpose) {
  const bool is_client = purpose == Purpose::client;
  const std::uint32_t usage = purpose == Purpose::decrypting_server ? KU_KEY_ENCIPHERMENT : KU_DIGITAL_SIGNATURE;
  const std::uint32_t extended = XKU_ANYEKU | (is_client ? XKU_SSL_CLIENT : XKU_SSL_SERVER | XKU_SGC);
  const auto type = extension_of<ASN1_BIT_STRING, ::ASN1_BIT_STRING_free>(certificate, NID_netscape_cert_type);
  return (::X509_get_key_usage(certificate) & usage) != 0 &&
         (::X509_get_extended_key_usage(certificate) & extended) != 0 &&
         (!type || ::ASN1_BIT_STRING_get_bit(type.get(), is_client ? 0 : 1) == 1);
}

int check_dates(const X509* certificate) {
  if (::X509_cmp_current_time(::X509_get0_notBefore(certificate)) >= 0) {
    return X509_V_ERR_CERT_NOT_YET_VALID;
  }
  return ::X509_cmp_current_time(::X509_get0_notAfter(certificate)) > 0 ? X509_V_OK : X509_V_ERR_CERT_HAS_EXPIRED;
}

std::int64_t expiry_of(const X509* certificate) {
  std::tm time{};
  return ::ASN1_TIME_to_tm(::X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

std::optional<Weakness> weakness_of_key(const X509* certificate, bool allows_weak) {
  const EVP_PKEY* key = ::X509_get0_pubkey(certificate);
  if (key == nullptr) {
    return Weakness{.what = "a key of an unknown kind", .is_broken = true};
  }
  const int kind = ::EVP_PKEY_get_base_id(key);
  const int bits = ::EVP_PKEY_get_bits(key);
  const std::string sized = "a " + std::to_string(bits) + "-bit ";
  if (kind == EVP_PKEY_DSA || ((kind == EVP_PKEY_RSA || kind == EVP_PKEY_RSA_PSS) && bits < 2048)) {
    return unless_allowed({.what = sized + (kind == EVP_PKEY_DSA ? "DSA key" : "RSA key"), .is_broken = bits < 1024},
                          allows_weak);
  }
  if (kind == EVP_PKEY_EC) {  // Since version 16, Java supports only these three curves.
    std::array<char, 64> curve{};
    (void)::EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr);
    const int id = ::OBJ_sn2nid(curve.data());
    if (id != NID_X9_62_prime256v1 && id != NID_secp384r1 && id != NID_secp521r1) {
      return unless_allowed({.what = sized + "key on a curve other than P-256, P-384 and P-521",
                             .is_broken = bits < 224 || id == NID_undef},
                            allows_weak);
    }
  }
  return std::nullopt;
}

std::optional<Weakness> weakness_of_signature(X509* certificate, bool allows_weak) {
  int digest = NID_undef;
  int security_bits = 0;
  if (::X509_get_signature_info(certificate, &digest, nullptr, &security_bits, nullptr) != 1) {
    return Weakness{.what = "a signature of an unknown kind", .is_broken = true};
  }
  if (digest == NID_sha1) {
    return unless_allowed({.what = "a SHA-1 signature"}, allows_weak);
  }
  // Java refuses other hashes, because TLS has no signature scheme for them. EdDSA reports NID_undef.
  const bool is_of_tls = digest == NID_undef || digest == NID_sha224 || digest == NID_sha256 || digest == NID_sha384 ||
                         digest == NID_sha512;
  if (security_bits < 112 || !is_of_tls) {
    return Weakness{.what = std::string("a signature with ") + ::OBJ_nid2sn(digest), .is_broken = true};
  }
  return std::nullopt;
}

std::string describe_weakness(const Weakness& weakness, std::string_view setting) {
  return "has " + weakness.what + ", which is " +
         (weakness.is_broken ? "never accepted; replace the certificate"
                             : "too weak; replace the certificate, or set " + std::string(setting));
}

std::string common_name_of(const X509* certificate) {
  const X509_NAME* subject = ::X509_get_subject_name(certificate);
  for (int at = ::X509_NAME_entry_count(subject) - 1; at >= 0; --at) {
    const X509_NAME_ENTRY* entry = ::X509_NAME_get_entry(subject, at);
    if (::OBJ_obj2nid(::X509_NAME_ENTRY_get_object(entry)) == NID_commonName) {
      unsigned char* text = nullptr;
      const int bytes = ::ASN1_STRING_to_UTF8(&text, ::X509_NAME_ENTRY_get_data(entry));
      std::string name =
          bytes > 0 ? std::string(reinterpret_cast<const char*>(text), static_cast<std::size_t>(bytes)) : "";
      OPENSSL_free(text);
      return name;
    }
  }
  return {};
}

std::string quoted_subject_of(const X509* certificate) {
  std::string subject = java_name_of(::X509_get_subject_name(certificate));
  std::ranges::replace_if(subject, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7F'; }, '?');
  return '"' + subject + '"';
}

bool is_valid_for_host(const X509* certificate, const std::string& host) {
  if (host.empty()) {
    return false;
  }
  const std::optional<Address> address = parse_address(host, 0);
  const Owned<ASN1_OCTET_STRING, ::ASN1_OCTET_STRING_free> octets(address ? ::a2i_IPADDRESS(address->host().c_str())
                                                                          : nullptr);
  const auto names = extension_of<GENERAL_NAMES, ::GENERAL_NAMES_free>(certificate, NID_subject_alt_name);
  bool has_hosts = false;
  for (int at = 0; at < sk_GENERAL_NAME_num(names.get()); ++at) {
    int type = 0;
    const auto* value =
        static_cast<ASN1_STRING*>(::GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), at), &type));
    has_hosts = has_hosts || type == GEN_DNS || type == GEN_IPADD;
    if ((type == GEN_IPADD && octets && bytes_of(value) == bytes_of(octets.get())) ||
        (type == GEN_DNS && !address && matches_host_pattern(host, bytes_of(value)))) {
      return true;
    }
  }
  const std::string common_name = common_name_of(certificate);
  if (has_hosts || common_name.empty() || common_name.contains('\0')) {
    return false;
  }
  if (address && common_name.contains(':')) {  // An IPv6 address has many spellings.
    return parse_address(common_name, 0) == address;
  }
  return !host.contains(':') && matches_host_pattern(host, common_name);
}

Result<PemItems> parse_pem(std::string_view pem) {
  STACK_OF(X509_INFO)* read = ::PEM_X509_INFO_read_bio(pem_source(pem).get(), nullptr, refuse_password, nullptr);
  if (read == nullptr) {
    ::ERR_clear_error();
    return failure(ErrorCode::invalid, "a certificate or revocation list is damaged");
  }
  PemItems items;
  for (int at = 0; at < sk_X509_INFO_num(read); ++at) {
    X509_INFO* item = sk_X509_INFO_value(read, at);
    if (item->x509 != nullptr) {
      items.certificates.emplace_back(std::exchange(item->x509, nullptr));
    }
    if (item->crl != nullptr) {
      items.revocation_lists.emplace_back(std::exchange(item->crl, nullptr));
    }
  }
  sk_X509_INFO_pop_free(read, ::X509_INFO_free);
  return items;
}

Owned<EVP_PKEY, ::EVP_PKEY_free> parse_private_key(std::string_view pem) {
  return Owned<EVP_PKEY, ::EVP_PKEY_free>(
      ::PEM_read_bio_PrivateKey(pem_source(pem).get(), nullptr, refuse_password, nullptr));
}

}  // namespace quorate::net::tls
