#include "support/auth/quorum_principals.hpp"

#include <array>
#include <memory>
#include <netdb.h>

#include "support/base/text.hpp"

namespace quorate::auth {
namespace {

constexpr std::string_view each_host = "_HOST";

using AddressList = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

AddressList addresses_of_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  return {::getaddrinfo(host.c_str(), nullptr, &hints, &found) == 0 ? found : nullptr, &::freeaddrinfo};
}

std::string text_of_address(const addrinfo& address, int flags) {
  std::array<char, NI_MAXHOST> text{};
  const int status = ::getnameinfo(address.ai_addr, address.ai_addrlen, text.data(), NI_MAXHOST, nullptr, 0, flags);
  return status == 0 ? text.data() : "";
}

}  // namespace

PrincipalParts PrincipalParts::of(std::string_view principal) {
  std::string_view names = take_field(principal, '@');
  const std::string_view first = take_field(names, '/');
  return {.name = std::string(first), .host = std::string(names), .realm = std::string(principal)};
}

QuorumPrincipals QuorumPrincipals::with_realms() const {
  QuorumPrincipals full = *this;
  if (!learner.principal.contains('@')) {
    full.learner.principal += "@" + default_realm();
  }
  if (!service.contains('@')) {
    full.service += "@" + PrincipalParts::of(full.learner.principal).realm;
  }
  return full;
}

Result<std::string> QuorumPrincipals::name_of(const std::string& host) const {
  if (!canonicalizes_hosts) {
    return host;
  }
  const AddressList listed = addresses_of_host(host);
  if (!listed) {
    return failure(ErrorCode::io, "cannot resolve " + host + ", as kerberos.canonicalizeHostNames requires");
  }
  // Whoever owns an address chooses its reverse name, so that name counts only if it leads back to the address.
  std::string name = text_of_address(*listed, NI_NAMEREQD);
  const AddressList confirming = addresses_of_host(name);
  for (const addrinfo* each = confirming.get(); each != nullptr; each = each->ai_next) {
    if (text_of_address(*each, NI_NUMERICHOST) == text_of_address(*listed, NI_NUMERICHOST)) {
      return name;
    }
  }
  return host;
}

std::string QuorumPrincipals::service_at(std::string_view host) const {
  const PrincipalParts parts = PrincipalParts::of(service);
  return parts.host == each_host ? parts.name + "/" + lower(host) + "@" + parts.realm : service;
}

bool QuorumPrincipals::admits(std::string_view principal, std::string_view host) const {
  if (principal == learner.principal && PrincipalParts::of(service).host != each_host) {
    return true;  // The servers share one principal.
  }
  const PrincipalParts own = PrincipalParts::of(learner.principal);
  const PrincipalParts other = PrincipalParts::of(principal);
  return other.name == own.name && other.realm == own.realm && !host.empty() && lower(other.host) == lower(host);
}

}  // namespace quorate::auth
