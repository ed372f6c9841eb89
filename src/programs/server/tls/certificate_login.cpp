#include "programs/server/tls/certificate_login.hpp"

#include "support/net/tls/client_trust.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::server {

std::optional<replica::VerifiedIdentity> certificate_login(const std::string& subject,
                                                           std::span<const std::string> chain,
                                                           const std::string& super_user) {
  if (subject.empty() || chain.empty()) {
    return std::nullopt;
  }
  return replica::VerifiedIdentity{
      .scheme = "x509",
      .id = subject,
      .is_super = subject == super_user,
      .permit = std::string(tree::certificate_prefix) + net::tls::certificate_id(chain.front())};
}

}  // namespace quorate::server
