#include "programs/cli/init/authority.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <utility>
#include <vector>

#include "programs/cli/init/cluster_files.hpp"
#include "replicated_log/host/posix/true_random.hpp"

namespace quorate::cli::init {
namespace {

using OwnedKey = std::unique_ptr<EVP_PKEY, decltype(&::EVP_PKEY_free)>;
using OwnedCertificate = std::unique_ptr<X509, decltype(&::X509_free)>;
using OwnedBuffer = std::unique_ptr<BIO, decltype(&::BIO_free)>;

struct CertificateOrder {
  std::string common_name;
  long days = 0;
  std::vector<std::pair<int, std::string>> extensions;  // In the syntax of openssl.cnf.
};

struct KeyAndCertificate {
  std::string key;
  std::string certificate;
};

OwnedBuffer buffer_with(const std::string& text) {
  return {::BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), ::BIO_free};
}

// Returns the text that `write` puts into a memory BIO, or an empty string on failure.
template <class Write>
std::string pem_from(Write write) {
  const OwnedBuffer buffer(::BIO_new(::BIO_s_mem()), ::BIO_free);
  if (!buffer || write(buffer.get()) != 1) {
    return {};
  }
  std::string text(::BIO_ctrl_pending(buffer.get()), '\0');
  const int size = static_cast<int>(text.size());
  return ::BIO_read(buffer.get(), text.data(), size) == size ? text : std::string();
}

bool set_validity(X509* made, long days, const X509* issuer) {
  // Backdate the certificate by this much, in case a host's clock is behind this machine's.
  constexpr long skew_seconds = 3600;
  if (::X509_gmtime_adj(::X509_getm_notBefore(made), -skew_seconds) == nullptr ||
      ::X509_time_adj_ex(::X509_getm_notAfter(made), static_cast<int>(days), 0, nullptr) == nullptr) {
    return false;
  }
  const ASN1_TIME* end = ::X509_get0_notAfter(issuer);
  return ::ASN1_TIME_compare(::X509_get0_notAfter(made), end) <= 0 || ::X509_set1_notAfter(made, end) == 1;
}

bool fill_certificate(X509* made, const CertificateOrder& order, EVP_PKEY* key, X509* issuer) {
  constexpr std::size_t common_name_max = 64;
  const std::string name = order.common_name.substr(0, common_name_max);
  const std::vector<unsigned char> name_bytes(name.begin(), name.end());
  X509V3_CTX context{};
  ::X509V3_set_ctx(&context, issuer, made, nullptr, nullptr, 0);
  const auto add = [&](const std::pair<int, std::string>& wanted) {
    const std::unique_ptr<X509_EXTENSION, decltype(&::X509_EXTENSION_free)> extension(
        ::X509V3_EXT_conf_nid(nullptr, &context, wanted.first, wanted.second.c_str()), ::X509_EXTENSION_free);
    return extension && ::X509_add_ext(made, extension.get(), -1) == 1;
  };
  const std::unique_ptr<X509_NAME, decltype(&::X509_NAME_free)> subject(::X509_NAME_new(), ::X509_NAME_free);
  return subject && ::X509_set_version(made, X509_VERSION_3) == 1 &&
         ::ASN1_INTEGER_set_uint64(::X509_get_serialNumber(made), host::true_random() | 1U) == 1 &&
         ::X509_NAME_add_entry_by_NID(subject.get(), NID_commonName, MBSTRING_UTF8, name_bytes.data(),
                                      static_cast<int>(name_bytes.size()), -1, 0) == 1 &&
         ::X509_set_subject_name(made, subject.get()) == 1 &&
         ::X509_set_issuer_name(made, ::X509_get_subject_name(issuer)) == 1 && ::X509_set_pubkey(made, key) == 1 &&
         set_validity(made, order.days, issuer) && add({NID_subject_key_identifier, "hash"}) &&
         std::ranges::all_of(order.extensions, add);
}

// Without an issuer the certificate is signed with its own key.
Result<KeyAndCertificate> make_certificate(const CertificateOrder& order, X509* issuer, EVP_PKEY* issuer_key) {
  const OwnedKey key(::EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), ::EVP_PKEY_free);
  const OwnedCertificate made(::X509_new(), ::X509_free);
  KeyAndCertificate texts;
  if (key && made && fill_certificate(made.get(), order, key.get(), issuer != nullptr ? issuer : made.get()) &&
      ::X509_sign(made.get(), issuer != nullptr ? issuer_key : key.get(), ::EVP_sha256()) > 0) {
    texts.key = pem_from(
        [&](BIO* out) { return ::PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
    texts.certificate = pem_from([&](BIO* out) { return ::PEM_write_bio_X509(out, made.get()); });
  }
  if (texts.key.empty() || texts.certificate.empty()) {
    const char* reason = ::ERR_reason_error_string(::ERR_get_error());
    return failure(ErrorCode::io, fmt::format("OpenSSL cannot make a certificate for {}: {}", order.common_name,
                                              reason != nullptr ? reason : "it gives no reason"));
  }
  return texts;
}

}  // namespace

Authority::Authority(std::string key, std::string certificate)
    : key_(std::move(key)), certificate_(std::move(certificate)) {}

Result<Authority> Authority::create() {
  // Give the name a random suffix, because ZooKeeper's Java client trusts only one authority of each name.
  Result<KeyAndCertificate> made =
      make_certificate({.common_name = fmt::format("Quorate authority {:016x}", host::true_random()),
                        .days = authority_days,
                        .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                       {NID_key_usage, "critical,keyCertSign,cRLSign"}}},
                       nullptr, nullptr);
  if (!made) {
    return std::unexpected(std::move(made.error()));
  }
  return Authority(std::move(made->key), std::move(made->certificate));
}

Result<std::string> Authority::issue(Holder holder, const std::string& name) const {
  const OwnedKey key(::PEM_read_bio_PrivateKey(buffer_with(key_).get(), nullptr, nullptr, nullptr), ::EVP_PKEY_free);
  const OwnedCertificate own(::PEM_read_bio_X509(buffer_with(certificate_).get(), nullptr, nullptr, nullptr),
                             ::X509_free);
  if (!key || !own || ::X509_check_private_key(own.get(), key.get()) != 1) {
    return failure(ErrorCode::invalid, "the authority's key and certificate are damaged, or do not belong together");
  }
  if (::X509_cmp_current_time(::X509_get0_notAfter(own.get())) <= 0) {
    return failure(ErrorCode::invalid, "the authority has expired");
  }
  const bool is_host = holder == Holder::host;
  CertificateOrder order{.common_name = name,
                         .days = certificate_days,
                         .extensions = {{NID_authority_key_identifier, "keyid"},
                                        {NID_basic_constraints, "critical,CA:FALSE"},
                                        {NID_key_usage, "critical,digitalSignature"},
                                        {NID_ext_key_usage, is_host ? "serverAuth,clientAuth" : "clientAuth"}}};
  if (is_host) {
    order.extensions.emplace_back(NID_subject_alt_name, (is_ip_address(name) ? "IP:" : "DNS:") + name);
  }
  const Result<KeyAndCertificate> made = make_certificate(order, own.get(), key.get());
  return made ? Result<std::string>(made->key + made->certificate) : std::unexpected(made.error());
}

}  // namespace quorate::cli::init
