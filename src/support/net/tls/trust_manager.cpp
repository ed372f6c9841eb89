#include "support/net/tls/trust_manager.hpp"

#include <algorithm>
#include <openssl/ssl.h>
#include <set>
#include <utility>

#include "support/net/tls/subject.hpp"

namespace quorate::net::tls {

namespace {

// Java's limit on the intermediate authorities in a path that it has to build itself.
constexpr std::size_t built_intermediates_max = 5;

bool names_as_issuer(const X509* certificate, const X509* issuer) {
  return ::X509_NAME_cmp(::X509_get_issuer_name(certificate), ::X509_get_subject_name(issuer)) == 0;
}

// False if the certificate's authority key identifier names another key or another serial number.
bool fits_key_identifier(X509* certificate, X509* issuer) {
  const ASN1_OCTET_STRING* wanted = ::X509_get0_authority_key_id(certificate);
  const ASN1_OCTET_STRING* own = ::X509_get0_subject_key_id(issuer);
  const ASN1_INTEGER* serial = ::X509_get0_authority_serial(certificate);
  return (wanted == nullptr || own == nullptr || ::ASN1_OCTET_STRING_cmp(wanted, own) == 0) &&
         (serial == nullptr || ::X509_get_version(issuer) < X509_VERSION_3 ||
          ::ASN1_INTEGER_cmp(serial, ::X509_get0_serialNumber(issuer)) == 0);
}

}  // namespace

// The state of one verification. Certificates with the same name can form millions of paths, so attempts are limited.
struct TrustManager::Search {
  Purpose purpose = Purpose::client;
  int paths_left = 32;
  Refusal refusal = refusal_for(X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY,
                                "its chain does not lead to a certificate in the trust store");

  // Keeps the most informative refusal, preferring one from a path with valid signatures.
  void note(Refusal found) {
    if (refusal.code == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY || refusal.code == X509_V_ERR_AKID_SKID_MISMATCH ||
        (refusal.code == X509_V_ERR_CERT_SIGNATURE_FAILURE && found.code != X509_V_ERR_AKID_SKID_MISMATCH)) {
      refusal = std::move(found);
    }
  }
};

Result<void> TrustManager::load(const Options& options) {
  rules_.allows_weak_algorithms = options.allows_weak_algorithms;
  rules_.weak_algorithms_setting = options.weak_algorithms_setting;
  rules_.checks_revocation = options.checks_revocation;
  if (!options.trust_pem.empty()) {
    Result<PemItems> items = parse_pem(options.trust_pem);
    if (!items) {
      return failure(ErrorCode::invalid, "the trusted certificates cannot be used: " + items.error().message);
    }
    certificates_ = std::move(items->certificates);
    rules_.revocation_lists = std::move(items->revocation_lists);
  } else if (options.pre_shared_keys.empty()) {
    (void)::X509_STORE_set_default_paths(store_.get());
  }
  for (const CertificatePtr& certificate : certificates_) {
    if (::X509_STORE_add_cert(store_.get(), certificate.get()) != 1) {
      return failure(ErrorCode::invalid, "the trusted certificates cannot be used: " + take_error());
    }
  }
  if (options.checks_revocation && rules_.revocation_lists.empty()) {
    return failure(ErrorCode::invalid,
                   "revocation checking needs a PEM trust store that contains the authorities' revocation lists; "
                   "lists are not downloaded");
  }
  return {};
}

std::vector<CertificatePtr> TrustManager::trusted_named(const X509_NAME* name) const {
  std::vector<CertificatePtr> found;
  const Owned<X509_STORE_CTX, ::X509_STORE_CTX_free> lookup(::X509_STORE_CTX_new());
  if (lookup && ::X509_STORE_CTX_init(lookup.get(), store_.get(), nullptr, nullptr) == 1) {
    STACK_OF(X509)* stack = ::X509_STORE_CTX_get1_certs(lookup.get(), name);
    while (X509* certificate = sk_X509_shift(stack)) {
      found.emplace_back(certificate);
    }
    sk_X509_free(stack);
  }
  return found;
}

bool TrustManager::has_trusted_key(const X509* certificate) const {
  const EVP_PKEY* key = ::X509_get0_pubkey(certificate);
  return key != nullptr &&
         std::ranges::any_of(trusted_named(::X509_get_subject_name(certificate)), [key](const CertificatePtr& trusted) {
           const EVP_PKEY* trusted_key = ::X509_get0_pubkey(trusted.get());
           return trusted_key != nullptr && ::EVP_PKEY_eq(key, trusted_key) == 1;
         });
}

bool TrustManager::is_revoked(X509* trusted) const {
  return rules_.checks_revocation &&
         std::ranges::any_of(trusted_named(::X509_get_issuer_name(trusted)), [&](const CertificatePtr& issuer) {
           return revocation_status(rules_.revocation_lists, trusted, issuer.get()) == X509_V_ERR_CERT_REVOKED &&
                  ::X509_verify(trusted, ::X509_get0_pubkey(issuer.get())) == 1;
         });
}

// Returns the chain as a path if it is in order and leads to the trust store. In that case Java tries no other path.
std::optional<std::vector<X509*>> TrustManager::path_as_sent(const std::vector<X509*>& chain) const {
  std::vector<X509*> path{chain.front()};
  for (std::size_t at = 1; at < chain.size(); ++at) {
    if (!names_as_issuer(path.back(), chain[at])) {
      return std::nullopt;
    }
    if (has_trusted_key(chain[at])) {
      return path;
    }
    path.push_back(chain[at]);
  }
  return trusted_named(::X509_get_issuer_name(path.back())).empty() ? std::nullopt : std::optional(std::move(path));
}

bool TrustManager::reaches_anchor(const std::vector<X509*>& path, Search& search) const {
  for (const CertificatePtr& anchor : trusted_named(::X509_get_issuer_name(path.back()))) {
    if (!fits_key_identifier(path.back(), anchor.get())) {
      search.note(refusal_for(X509_V_ERR_AKID_SKID_MISMATCH, "it names another key or serial number than the trusted " +
                                                                 quoted_subject_of(anchor.get()) + " has"));
    } else if (std::optional<Refusal> refusal = validate_path(path, anchor.get(), search.purpose, rules_)) {
      search.note(std::move(*refusal));
    } else {
      return true;
    }
  }
  return false;
}

// Tries the paths from the first certificate through any of the others, the shortest first.
bool TrustManager::finds_path(const std::vector<X509*>& chain, Search& search) const {
  std::vector<std::vector<X509*>> paths{{chain.front()}};
  for (std::size_t next = 0; next < paths.size(); ++next) {
    const std::vector<X509*> tried = paths[next];
    if (reaches_anchor(tried, search)) {
      return true;
    }
    for (X509* issuer : chain) {
      const auto is_issuer = [issuer](const X509* each) { return ::X509_cmp(each, issuer) == 0; };
      if (search.paths_left > 0 && tried.size() <= built_intermediates_max && names_as_issuer(tried.back(), issuer) &&
          fits_key_identifier(tried.back(), issuer) && std::ranges::none_of(tried, is_issuer)) {
        --search.paths_left;
        paths.push_back(tried);
        paths.back().push_back(issuer);
      }
    }
  }
  return false;
}

std::optional<Refusal> TrustManager::verify(const std::vector<X509*>& chain, Purpose purpose) const {
  if (chain.empty() || chain.size() > chain_length_max) {
    return refusal_for(X509_V_ERR_CERT_CHAIN_TOO_LONG, "at most " + std::to_string(chain_length_max) + " certificates");
  }
  // A certificate that is itself in the trust store needs no issuer, and is good for every purpose.
  for (const CertificatePtr& trusted : trusted_named(::X509_get_subject_name(chain.front()))) {
    if (::X509_cmp(trusted.get(), chain.front()) == 0) {
      return is_revoked(trusted.get()) ? refusal_for(X509_V_ERR_CERT_REVOKED, quoted_subject_of(trusted.get()))
                                       : check_trusted(trusted.get(), rules_);
    }
  }
  Search search{.purpose = purpose};
  const std::optional<std::vector<X509*>> sent = path_as_sent(chain);
  const bool is_trusted = sent ? reaches_anchor(*sent, search) : finds_path(chain, search);
  return is_trusted ? std::nullopt : std::optional(std::move(search.refusal));
}

void TrustManager::announce_issuers(SSL_CTX* context) const {
  constexpr int announced_bytes_max = 16 << 10;  // Java refuses a handshake message of more than 32 KiB.
  STACK_OF(X509_NAME)* names = sk_X509_NAME_new_null();
  std::set<std::string> seen;
  int bytes = 0;
  for (const CertificatePtr& certificate : certificates_) {
    // A client compares these names with the issuers in its chain. So for a directly trusted client certificate,
    // announce its issuer.
    const bool is_authority = (::X509_get_extension_flags(certificate.get()) & (EXFLAG_CA | EXFLAG_V1)) != 0;
    const bool may_be_client = (::X509_get_extension_flags(certificate.get()) & EXFLAG_CA) == 0;
    for (const X509_NAME* name : {is_authority ? ::X509_get_subject_name(certificate.get()) : nullptr,
                                  may_be_client ? ::X509_get_issuer_name(certificate.get()) : nullptr}) {
      if (name != nullptr && seen.insert(java_name_of(name)).second) {
        bytes += 2 + ::i2d_X509_NAME(name, nullptr);
        (void)sk_X509_NAME_push(names, ::X509_NAME_dup(name));
      }
    }
  }
  if (bytes > announced_bytes_max) {  // No list at all means that any issuer may be tried.
    sk_X509_NAME_pop_free(names, ::X509_NAME_free);
    return;
  }
  ::SSL_CTX_set_client_CA_list(context, names);
}

std::vector<std::string> TrustManager::warnings() const {
  std::vector<std::string> found;
  for (const CertificatePtr& certificate : certificates_) {
    const std::string name = quoted_subject_of(certificate.get());
    const bool is_authority = (::X509_get_extension_flags(certificate.get()) & EXFLAG_CA) != 0;
    const auto is_its_list = [&certificate](const auto& list) {
      return ::X509_NAME_cmp(::X509_CRL_get_issuer(list.get()), ::X509_get_subject_name(certificate.get())) == 0;
    };
    if (std::optional<Refusal> refusal = check_trusted(certificate.get(), rules_)) {
      found.push_back(std::move(refusal->reason));
    } else if (is_authority && is_revoked(certificate.get())) {
      found.push_back("the authority " + name +
                      " is revoked, but stays trusted until it is removed from the trust store");
    } else if (is_authority && rules_.checks_revocation && std::ranges::none_of(rules_.revocation_lists, is_its_list)) {
      found.push_back("the trust store has no revocation list of " + name + ", so its certificates are refused");
    }
  }
  for (const auto& list : rules_.revocation_lists) {
    if (rules_.checks_revocation && !is_current(list.get())) {
      found.push_back("a revocation list of \"" + java_name_of(::X509_CRL_get_issuer(list.get())) +
                      "\" has expired or is not in force; without a current one, its certificates are refused");
    }
  }
  return found;
}

std::optional<std::int64_t> TrustManager::expiry() const {
  std::optional<std::int64_t> earliest;
  for (const CertificatePtr& certificate : certificates_) {
    const std::int64_t seconds = expiry_of(certificate.get());
    earliest = std::min(seconds, earliest.value_or(seconds));
  }
  return earliest;
}

}  // namespace quorate::net::tls
