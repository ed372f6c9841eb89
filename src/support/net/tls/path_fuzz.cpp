// Checks that no certificate chain crashes the verification, and that a forged chain is refused.
//
// The input is a byte of flags, a byte with the number of trusted certificates, and then certificates and revocation
// lists in DER. The first certificates are the trust store, and the others are the chain that a peer presents.
// Signatures are checked first, and a fuzzer could not get them right, so the target can sign everything again.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <optional>
#include <string>
#include <vector>

#include "support/base/ensure.hpp"
#include "support/net/tls/subject.hpp"
#include "support/net/tls/trust_manager.hpp"

namespace quorate::net::tls {
namespace {

constexpr unsigned signs_again = 1;
constexpr unsigned forges_first = 2;  // With signs_again, an untrusted key signs the presented certificate.
constexpr unsigned checks_revocation = 4;
constexpr unsigned allows_weak = 8;
constexpr unsigned purpose_shift = 4;
constexpr std::size_t items_max = 16;

using KeyPtr = Owned<EVP_PKEY, ::EVP_PKEY_free>;
using ListPtr = Owned<X509_CRL, ::X509_CRL_free>;

// Ed25519 signatures are deterministic, so every input is reproducible.
KeyPtr fixed_key(unsigned char filler) {
  std::array<unsigned char, 32> bytes{};
  bytes.fill(filler);
  return KeyPtr(::EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, bytes.data(), bytes.size()));
}

PemItems read_items(const std::uint8_t* at, const std::uint8_t* end) {
  PemItems items;
  for (std::size_t count = 0; at < end && count < items_max; ++count) {
    const std::uint8_t* const start = at;
    if (CertificatePtr certificate{::d2i_X509(nullptr, &at, end - start)}) {
      items.certificates.push_back(std::move(certificate));
      continue;
    }
    at = start;
    ListPtr list(::d2i_X509_CRL(nullptr, &at, end - start));
    if (!list) {
      break;
    }
    items.revocation_lists.push_back(std::move(list));
  }
  return items;
}

// Gives all certificates the same key, and signs them with it. Returns false if an item cannot be re-encoded.
bool sign_again(PemItems& items, std::optional<std::size_t> forged) {
  static const KeyPtr key = fixed_key(1);
  static const KeyPtr strangers_key = fixed_key(2);
  for (std::size_t at = 0; at < items.certificates.size(); ++at) {
    CertificatePtr& certificate = items.certificates[at];
    if (::X509_set_pubkey(certificate.get(), key.get()) != 1 ||
        ::X509_sign(certificate.get(), (at == forged ? strangers_key : key).get(), nullptr) <= 0) {
      return false;
    }
    certificate.reset(::X509_dup(certificate.get()));  // Parse it again, like a certificate from a peer.
    if (!certificate) {
      return false;
    }
  }
  return std::ranges::all_of(items.revocation_lists,
                             [](const ListPtr& list) { return ::X509_CRL_sign(list.get(), key.get(), nullptr) > 0; });
}

std::string trust_store_of(const PemItems& items, std::size_t trusted) {
  const Owned<BIO, ::BIO_free> out(::BIO_new(::BIO_s_mem()));
  for (std::size_t at = 0; at < trusted; ++at) {
    (void)::PEM_write_bio_X509(out.get(), items.certificates[at].get());
  }
  for (const ListPtr& list : items.revocation_lists) {
    (void)::PEM_write_bio_X509_CRL(out.get(), list.get());
  }
  std::string pem(::BIO_ctrl_pending(out.get()), '\0');
  (void)::BIO_read(out.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

void check_chain(const PemItems& items, std::size_t trusted, unsigned flags) {
  Options options;
  options.trust_pem = trust_store_of(items, trusted);
  options.checks_revocation = (flags & checks_revocation) != 0;
  options.allows_weak_algorithms = (flags & allows_weak) != 0;
  TrustManager manager;
  if (options.trust_pem.empty() || !manager.load(options)) {  // An empty store would select the system's authorities.
    return;
  }
  (void)manager.warnings();
  (void)manager.expiry();
  std::vector<X509*> chain;
  for (std::size_t at = trusted; at < items.certificates.size(); ++at) {
    chain.push_back(items.certificates[at].get());
  }
  const auto purpose = static_cast<Purpose>((flags >> purpose_shift) % 3);
  if (const std::optional<Refusal> refusal = manager.verify(chain, purpose)) {
    ensure(refusal->code != X509_V_OK && !refusal->reason.empty(), "every refusal has a code and a reason");
    return;
  }
  X509* const presented = chain.front();
  const auto is_presented = [presented](const CertificatePtr& each) { return ::X509_cmp(each.get(), presented) == 0; };
  const auto has_signed_it = [presented](const CertificatePtr& each) {
    return ::X509_verify(presented, ::X509_get0_pubkey(each.get())) == 1;
  };
  const auto store_end = items.certificates.begin() + static_cast<std::ptrdiff_t>(trusted);
  ensure(std::any_of(items.certificates.begin(), store_end, is_presented) ||
             (std::ranges::any_of(items.certificates, has_signed_it) && permits(presented, purpose)),
         "an accepted certificate is in the trust store, or it is signed and has the purpose");
  (void)java_name_of(::X509_get_subject_name(presented));
  for (const char* host : {"zk1.example.com", "127.0.0.1", "::1"}) {
    (void)is_valid_for_host(presented, host);
  }
}

void check_input(const std::uint8_t* data, std::size_t size) {
  const unsigned flags = data[0];
  PemItems items = read_items(data + 2, data + size);
  if (items.certificates.size() < 2) {
    return;
  }
  const std::size_t trusted = std::clamp<std::size_t>(data[1], 1, items.certificates.size() - 1);
  if ((flags & signs_again) == 0 ||
      sign_again(items, (flags & forges_first) != 0 ? std::optional(trusted) : std::nullopt)) {
    check_chain(items, trusted, flags);
  }
}

}  // namespace
}  // namespace quorate::net::tls

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size > 2) {
    quorate::net::tls::check_input(data, size);
    ::ERR_clear_error();
  }
  return 0;
}
