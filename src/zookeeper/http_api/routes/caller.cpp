#include "zookeeper/http_api/routes/caller.hpp"

#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::http_api {

std::string Caller::user() const {
  return std::string(identity ? tree::public_id({.scheme = identity->scheme, .id = identity->id}) : "");
}

std::vector<tree::Identity> Caller::credentials() const {
  if (!identity) {
    return {};
  }
  std::vector<tree::Identity> all{{.scheme = "ip", .id = ip}, {.scheme = identity->scheme, .id = identity->id}};
  if (identity->is_super) {
    all.push_back({.scheme = "super", .id = ""});
  }
  if (!identity->permit.empty()) {
    all.push_back({.scheme = "quorate", .id = identity->permit});
  }
  return all;
}

std::expected<Caller, HttpRefusal> vet(Caller caller, const tree::AccessTable& rules) {
  if (rules.is_revoked(caller.credentials())) {
    return std::unexpected(HttpRefusal{403, "Revoked", "An operator has revoked this identity or certificate."});
  }
  caller.is_operator = rules.is_operator(caller.credentials());
  return caller;
}

}  // namespace quorate::http_api
