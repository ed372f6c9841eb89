#include "support/net/tls/client_trust.hpp"

#include <algorithm>
#include <array>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509v3.h>
#include <vector>

#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "support/net/tls/subject.hpp"
#include "support/net/tls/trust_manager.hpp"

namespace quorate::net::tls {
namespace {

// Leaves out the certificates that do not decode.
std::vector<CertificatePtr> decode_chain(std::span<const std::string> chain) {
  std::vector<CertificatePtr> owned;
  for (const std::string& der : chain) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    if (X509* certificate = ::d2i_X509(nullptr, &bytes, static_cast<long>(der.size()))) {
      owned.emplace_back(certificate);
    }
  }
  return owned;
}

}  // namespace

ChainFacts facts_of_chain(std::span<const std::string> chain) {
  ChainFacts facts;
  for (const CertificatePtr& each : decode_chain(chain)) {
    facts.issuer = facts.issuer.empty() ? java_name_of(::X509_get_issuer_name(each.get())) : facts.issuer;
    // A client may send an expired certificate that its path does not need.
    facts.expiry = check_dates(each.get()) == X509_V_OK ? std::min(facts.expiry, expiry_of(each.get())) : facts.expiry;
  }
  return facts;
}

std::vector<std::string> trusted_subjects(const Context& context) {
  return vector_of(context.trust().certificates(),
                   [](const CertificatePtr& each) { return java_name_of(::X509_get_subject_name(each.get())); });
}

bool trusts_client(const Context& context, std::span<const std::string> chain) {
  const std::vector<CertificatePtr> owned = decode_chain(chain);
  std::vector<X509*> certificates(owned.size());
  std::ranges::transform(owned, certificates.begin(), &CertificatePtr::get);
  const bool is_trusted =
      !chain.empty() && certificates.size() == chain.size() && !context.trust().verify(certificates, Purpose::client);
  ::ERR_clear_error();
  return is_trusted;
}

std::string certificate_id(std::string_view der) {
  constexpr std::size_t id_bytes = 16;
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const unsigned char* const end = at + der.size();
  long length = 0;
  for (int depth = 0; depth < 2; ++depth) {  // The signed part is the first element of the outer sequence.
    int tag = 0;
    int tag_class = 0;
    if ((::ASN1_get_object(&at, &length, &tag, &tag_class, end - at) & 0x80) != 0) {
      length = end - at;
    }
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  const int done = ::EVP_Digest(at, static_cast<std::size_t>(length), hash.data(), nullptr, ::EVP_sha256(), nullptr);
  ensure(done == 1, "computing a SHA-256 hash succeeds");
  return bytes_to_hex({reinterpret_cast<const char*>(hash.data()), id_bytes});
}

std::vector<CertificateName> name_leaves(std::string_view pem) {
  const PemItems items = parse_pem(pem).value_or(PemItems{});
  std::vector<CertificateName> names;
  for (const CertificatePtr& each : items.certificates) {
    const auto is_issued = [&each](const CertificatePtr& other) {
      return other != each && ::X509_check_issued(each.get(), other.get()) == X509_V_OK;
    };
    if (std::ranges::none_of(items.certificates, is_issued)) {
      std::string der(static_cast<std::size_t>(std::max(::i2d_X509(each.get(), nullptr), 0)), '\0');
      auto* into = reinterpret_cast<unsigned char*>(der.data());
      ::i2d_X509(each.get(), &into);
      names.push_back({.subject = java_name_of(::X509_get_subject_name(each.get())), .id = certificate_id(der)});
    }
  }
  return names;
}

}  // namespace quorate::net::tls
