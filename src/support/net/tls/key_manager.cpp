#include "support/net/tls/key_manager.hpp"

#include <algorithm>
#include <openssl/ssl.h>
#include <utility>

#include "support/base/generic/collect.hpp"

namespace quorate::net::tls {

namespace {

// Each part begins with a private key, except that certificates may also come before the first one.
std::vector<std::string_view> split_at_keys(std::string_view pem) {
  constexpr std::string_view mark = "-----BEGIN PRIVATE KEY-----";
  std::vector<std::string_view> parts;
  while (!pem.empty()) {
    const std::size_t key = pem.find(mark);
    parts.push_back(pem.substr(0, key == std::string_view::npos ? key : pem.find(mark, key + 1)));
    pem.remove_prefix(parts.back().size());
  }
  return parts;
}

bool has_issuer_among(const std::vector<CertificatePtr>& chain, const STACK_OF(X509_NAME) * issuers) {
  for (int at = 0; at < sk_X509_NAME_num(issuers); ++at) {
    for (const CertificatePtr& certificate : chain) {
      if (::X509_NAME_cmp(::X509_get_issuer_name(certificate.get()), sk_X509_NAME_value(issuers, at)) == 0) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

Result<KeyManager::Entry> KeyManager::parse_entry(std::string_view pem, const Options& options, SSL_CTX* context) {
  Result<PemItems> items = parse_pem(pem);
  if (!items || items->certificates.empty()) {
    return failure(ErrorCode::invalid, items ? "the key has no certificate" : items.error().message);
  }
  Entry entry{.key = parse_private_key(pem), .chain = std::move(items->certificates)};
  for (const CertificatePtr& certificate : entry.chain) {
    std::optional<Weakness> weakness = weakness_of_key(certificate.get(), options.allows_weak_algorithms);
    if (!weakness && ::X509_self_signed(certificate.get(), 0) != 1) {  // A root's self-signature is never relied on.
      weakness = weakness_of_signature(certificate.get(), options.allows_weak_algorithms);
    }
    if (weakness) {
      return failure(ErrorCode::invalid, "the key store's certificate " + quoted_subject_of(certificate.get()) + " " +
                                             describe_weakness(*weakness, options.weak_algorithms_setting));
    }
  }
  const Owned<SSL, ::SSL_free> trial(::SSL_new(context));
  if (!entry.key || !trial || !install(entry, trial.get())) {
    return failure(ErrorCode::invalid, "the private key of " + quoted_subject_of(entry.chain.front().get()) +
                                           " cannot be used: " + take_error());
  }
  return entry;
}

Result<void> KeyManager::load(const Options& options, SSL_CTX* context) {
  std::optional<Error> first_error;
  for (const std::string_view pem : split_at_keys(options.key_pem)) {
    Result<Entry> entry = parse_entry(pem, options, context);
    if (!entry) {
      warnings_.push_back("a key is not used: " + entry.error().message);
      first_error = first_error.value_or(entry.error());
      continue;
    }
    for (const CertificatePtr& certificate : entry->chain) {
      if (const int dates = check_dates(certificate.get()); dates != X509_V_OK) {
        warnings_.push_back("the key store's certificate " + quoted_subject_of(certificate.get()) +
                            (dates == X509_V_ERR_CERT_HAS_EXPIRED ? " has expired" : " is not yet valid"));
      }
    }
    entries_.push_back(std::move(*entry));
  }
  if (entries_.empty() && first_error) {
    return std::unexpected(std::move(*first_error));
  }
  return {};
}

// Does nothing if the connection already has a key of this type.
bool KeyManager::install(const Entry& entry, SSL* ssl) {
  std::vector<X509*> issuers;
  for (std::size_t at = 1; at < entry.chain.size(); ++at) {
    issuers.push_back(entry.chain[at].get());
  }
  return ::SSL_use_cert_and_key(ssl, entry.chain.front().get(), entry.key.get(), stack_of(issuers).get(), 0) == 1;
}

unsigned KeyManager::rank(const Entry& entry, const SSL* ssl) {
  X509* own = entry.chain.front().get();
  const bool is_server = ::SSL_is_server(ssl) == 1;
  const char* wanted_name = is_server ? ::SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name) : nullptr;
  unsigned points = 0;
  for (const bool holds : {!is_server && has_issuer_among(entry.chain, ::SSL_get0_peer_CA_list(ssl)),
                           permits(own, is_server ? Purpose::server : Purpose::client), check_dates(own) == X509_V_OK,
                           wanted_name != nullptr && is_valid_for_host(own, wanted_name)}) {
    points = 2 * points + (holds ? 1 : 0);
  }
  return points;
}

void KeyManager::choose(SSL* ssl) const {
  std::vector<unsigned> ranks =
      vector_of(entries_, [&](const Entry& entry) { return entries_.size() == 1 ? 0 : rank(entry, ssl); });
  const unsigned best = ranks.empty() ? 0 : std::ranges::max(ranks);
  for (std::size_t at = 0; at < entries_.size(); ++at) {
    if (ranks[at] == best) {
      (void)install(entries_[at], ssl);
    }
  }
}

std::optional<std::int64_t> KeyManager::expiry() const {
  const auto has_expired = [](const Entry& entry) {
    return check_dates(entry.chain.front().get()) == X509_V_ERR_CERT_HAS_EXPIRED;
  };
  const bool have_all_expired = std::ranges::all_of(entries_, has_expired);
  std::optional<std::int64_t> earliest;
  for (const Entry& entry : entries_) {
    if (!have_all_expired && has_expired(entry)) {
      continue;
    }
    for (const CertificatePtr& certificate : entry.chain) {
      const std::int64_t seconds = expiry_of(certificate.get());
      earliest = std::min(seconds, earliest.value_or(seconds));
    }
  }
  return earliest;
}

}  // namespace quorate::net::tls
