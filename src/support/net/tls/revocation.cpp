#include "support/net/tls/revocation.hpp"

#include <algorithm>
#include <ctime>

namespace quorate::net::tls {

namespace {

bool share_a_location(const DIST_POINT_NAME* first, const DIST_POINT_NAME* second) {
  constexpr int full_name = 0;
  if (first == nullptr || first->type != full_name || second->type != full_name) {
    return false;
  }
  for (int one = 0; one < sk_GENERAL_NAME_num(first->name.fullname); ++one) {
    for (int other = 0; other < sk_GENERAL_NAME_num(second->name.fullname); ++other) {
      if (::GENERAL_NAME_cmp(sk_GENERAL_NAME_value(first->name.fullname, one),
                             sk_GENERAL_NAME_value(second->name.fullname, other)) == 0) {
        return true;
      }
    }
  }
  return false;
}

// Returns whether the list's scope includes this certificate, for all revocation reasons.
bool covers(const X509_CRL* list, X509* certificate) {
  for (int at = 0; at < ::X509_CRL_get_ext_count(list); ++at) {
    X509_EXTENSION* extension = ::X509_CRL_get_ext(list, at);
    const int id = ::OBJ_obj2nid(::X509_EXTENSION_get_object(extension));
    if (id == NID_delta_crl ||
        (::X509_EXTENSION_get_critical(extension) == 1 && id != NID_issuing_distribution_point)) {
      return false;
    }
  }
  int found = 0;
  const Owned<ISSUING_DIST_POINT, ::ISSUING_DIST_POINT_free> scope(
      static_cast<ISSUING_DIST_POINT*>(::X509_CRL_get_ext_d2i(list, NID_issuing_distribution_point, &found, nullptr)));
  if (!scope) {
    return found == -1;  // -1 means that the extension is absent. Otherwise it is malformed.
  }
  const bool is_authority = (::X509_get_extension_flags(certificate) & EXFLAG_CA) != 0;
  if (scope->onlyattr > 0 || scope->indirectCRL > 0 || scope->onlysomereasons != nullptr ||
      (is_authority ? scope->onlyuser : scope->onlyCA) > 0) {
    return false;
  }
  const auto points = extension_of<CRL_DIST_POINTS, ::CRL_DIST_POINTS_free>(certificate, NID_crl_distribution_points);
  bool is_named = scope->distpoint == nullptr;
  for (int at = 0; !is_named && at < sk_DIST_POINT_num(points.get()); ++at) {
    is_named = share_a_location(sk_DIST_POINT_value(points.get(), at)->distpoint, scope->distpoint);
  }
  return is_named;
}

bool is_signed_by(X509_CRL* list, const X509* issuer) {
  return ::X509_CRL_get_signature_nid(list) != NID_md5WithRSAEncryption &&
         ::X509_CRL_verify(list, ::X509_get0_pubkey(issuer)) == 1;
}

}  // namespace

bool is_current(const X509_CRL* list) {
  constexpr std::time_t skew_seconds = 900;
  std::time_t latest = std::time(nullptr) + skew_seconds;
  std::time_t earliest = latest - 2 * skew_seconds;
  const ASN1_TIME* next = ::X509_CRL_get0_nextUpdate(list);
  return next != nullptr && ::X509_cmp_time(::X509_CRL_get0_lastUpdate(list), &latest) < 0 &&
         ::X509_cmp_time(next, &earliest) > 0;
}

std::optional<std::int64_t> first_list_end(const RevocationLists& lists) {
  const auto end_of = [](const X509_CRL* list) -> std::int64_t {
    const ASN1_TIME* next = ::X509_CRL_get0_nextUpdate(list);
    std::tm time{};
    const std::int64_t end = next != nullptr && ::ASN1_TIME_to_tm(next, &time) == 1 ? ::timegm(&time) : 0;
    return is_current(list) || end < std::time(nullptr) ? end : 0;
  };
  std::optional<std::int64_t> first;
  for (const auto& list : lists) {
    std::int64_t last = 0;
    for (const auto& other : lists) {
      if (::X509_CRL_cmp(list.get(), other.get()) == 0) {  // This compares the issuers.
        last = std::max(last, end_of(other.get()));
      }
    }
    first = std::min(last, first.value_or(last));
  }
  return first;
}

int revocation_status(const RevocationLists& lists, X509* certificate, const X509* issuer) {
  int status = X509_V_ERR_UNABLE_TO_GET_CRL;
  const ASN1_TIME* newest = nullptr;
  for (const auto& list : lists) {
    if (::X509_NAME_cmp(::X509_CRL_get_issuer(list.get()), ::X509_get_issuer_name(certificate)) != 0 ||
        !covers(list.get(), certificate) || !is_signed_by(list.get(), issuer)) {
      continue;
    }
    if (!is_current(list.get())) {
      status = newest == nullptr ? X509_V_ERR_CRL_HAS_EXPIRED : status;
      continue;
    }
    const ASN1_TIME* issued = ::X509_CRL_get0_lastUpdate(list.get());
    const int order = newest == nullptr ? 1 : ::ASN1_TIME_compare(issued, newest);
    X509_REVOKED* entry = nullptr;
    const bool is_revoked = ::X509_CRL_get0_by_cert(list.get(), &entry, certificate) == 1;
    if (order > 0 || (order == 0 && is_revoked)) {
      newest = issued;
      status = is_revoked ? X509_V_ERR_CERT_REVOKED : X509_V_OK;
    }
  }
  return status;
}

}  // namespace quorate::net::tls
