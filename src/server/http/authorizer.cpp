#include "server/http/authorizer.hpp"

#include <algorithm>
#include <openssl/crypto.h>
#include <optional>

#include "base/text.hpp"
#include "base/utf8.hpp"
#include "replica/front/digest.hpp"
#include "server/http/sasl_login.hpp"

namespace quorate::server {

Authorizer::Decision Authorizer::check(const net::http::Request& request) const {
  const std::optional<std::string_view> header = request.header("authorization");
  if (!header) {
    return {.status = 401, .error = "Auth info is missing for the command"};
  }
  return identify(*header, request);
}

Authorizer::Decision Authorizer::identify(std::string_view header, const net::http::Request& request) const {
  const std::size_t space = std::min(header.find(' '), header.size());
  const std::string scheme = lower(header.substr(0, space));
  const std::string_view secret = header.substr(std::min(space + 1, header.size()));
  std::string user;
  bool is_super = false;
  if (scheme == "digest" && config_.digest_enabled && !secret.empty()) {
    std::string storage;
    const std::string id = replica::digest_id(as_utf8(secret, storage), config_.digest_algorithm);
    const std::string& wanted = config_.super_digest;
    is_super = id.size() == wanted.size() && CRYPTO_memcmp(id.data(), wanted.data(), id.size()) == 0;
    user = id.substr(0, id.find(':'));
  } else if (scheme == "x509" && !request.client_subject.empty()) {
    is_super = request.client_subject == config_.admin.x509_super_user;
    user = request.client_subject;
  } else if (const auto holder = ticket_holder(scheme, secret)) {
    is_super = holder->is_super;
    user = holder->id;
  } else if (scheme != "ip") {
    return {.status = 401, .error = "Not authenticated"};
  }
  return is_super ? Decision{.error = {}, .user = user} : Decision{.status = 403, .error = "Not authorized"};
}

}  // namespace quorate::server
