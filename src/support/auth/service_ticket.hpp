#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "support/auth/kerberos.hpp"
#include "support/base/result.hpp"

namespace quorate::auth {

// A Kerberos ticket for one service, in memory. It comes without the ticket-granting ticket, so using it never
// contacts the KDC, not even after it has expired. Copies share the ticket, and any thread may use them.
struct ServiceTicket {
  std::string service;
  std::chrono::seconds lifetime{};           // How long it was still valid when it arrived.
  std::shared_ptr<const std::string> cache;  // The name of the ticket's cache, which ends with the last copy.
};

// Logs in with the current content of the keytab, and gets a ticket for `service`. It blocks on the KDC, and cannot be
// interrupted. Errors: io if no KDC answers, not_found if the KDC does not know the service, and otherwise invalid.
[[nodiscard]] Result<ServiceTicket> fetch_service_ticket(const KerberosLogin& login, const std::string& service);

}  // namespace quorate::auth
