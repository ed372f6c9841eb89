#pragma once

// SASL logins on the admin port (docs/http-api.md). The same SASL exchange as on the client port runs over HTTP, so
// Kerberos works and no password is sent. It yields a ticket, which authenticates one request within the next minute.

#include <optional>
#include <string_view>

#include "zookeeper/replica/front/auth/identity.hpp"

namespace quorate::server {

class AdminRouter;

// The body of each request and answer is a handle, a line feed and a SASL token. The first request has an empty handle,
// each later one repeats that of the last answer, and the handle of the final answer is the ticket.
inline constexpr std::string_view sasl_login_path = "/login/sasl";
inline constexpr std::string_view ticket_scheme = "ticket";

// Adds nothing if the server has no SASL logins.
void add_sasl_login(AdminRouter& router);

// Returns the identity for "Authorization: SCHEME SECRET" and consumes the ticket. Returns nullopt if it is no valid
// ticket.
[[nodiscard]] std::optional<replica::VerifiedIdentity> ticket_holder(std::string_view scheme, std::string_view secret);

}  // namespace quorate::server
