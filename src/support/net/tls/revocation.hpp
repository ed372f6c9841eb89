#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "support/net/tls/certificate.hpp"

namespace quorate::net::tls {

using RevocationLists = std::vector<Owned<X509_CRL, ::X509_CRL_free>>;

// Whether the list is in force. As in Java, it needs a next update, and clocks may differ by 15 minutes.
bool is_current(const X509_CRL* list);

// Returns when the first issuer is left without a list, in seconds since 1970, or nullopt if there are no lists. A list
// that is not in force yet, or names no end, counts as having ended in 1970.
std::optional<std::int64_t> first_list_end(const RevocationLists& lists);

// Looks the certificate up in the newest current lists that cover it and are signed by `issuer` (RFC 5280, 6.3).
// Returns X509_V_OK or X509_V_ERR_CERT_REVOKED. If there is no such list, it returns X509_V_ERR_UNABLE_TO_GET_CRL, or
// X509_V_ERR_CRL_HAS_EXPIRED if one exists but is not current. Delta lists and indirect lists are ignored.
int revocation_status(const RevocationLists& lists, X509* certificate, const X509* issuer);

}  // namespace quorate::net::tls
