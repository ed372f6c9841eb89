#include "server/admin/http/caller.hpp"

namespace quorate::server {

std::string Caller::user() const {
  return std::string(identity ? public_id({.scheme = identity->scheme, .id = identity->id}) : "");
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

}  // namespace quorate::server
