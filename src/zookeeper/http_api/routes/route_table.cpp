#include "zookeeper/http_api/routes/route_table.hpp"

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api {
namespace {

// Every read of the tree is linearizable by default, so a new route is too (W-501). The exceptions report what the
// servers have observed, and must work without a quorum.
bool has_read_level(const ApiRoute& route) {
  return !route.is_post && route.access == Access::znodes && route.name != "doctor" && route.name != "traffic" &&
         route.name != "sessions/ended";
}

}  // namespace

std::span<const ApiRoute> api_routes() {
  static const tables::ApiRoutes routes = [] {
    tables::ApiRoutes all;
    const auto add = [&all](std::string_view group, const tables::ApiRoutes& table) {
      for (const ApiRoute& route : table) {
        all.emplace_back(route).group = group;
        if (has_read_level(route) && !route.takes("read_level")) {
          all.back().parameters.push_back(tables::read_level_parameter());
        }
      }
    };
    add("Login", tables::login_rows());
    add("Znodes", tables::znode_read_rows());
    add("Znodes", tables::znode_write_rows());
    add("Sessions, locks and elections", tables::lock_rows());
    add("ACLs", tables::access_rows());
    add("ACLs", tables::acl_change_rows());
    add("Subtrees", tables::subtree_rows());
    add("History", tables::history_rows());
    add("Cluster", tables::cluster_rows());
    add("Clients", tables::client_rows());
    return all;
  }();
  return routes;
}

const ApiRoute* find_api_route(std::string_view name, bool prefers_post) {
  const ApiRoute* found = nullptr;
  for (const ApiRoute& route : api_routes()) {
    if (route.name == name && (found == nullptr || route.is_post == prefers_post)) {
      found = &route;
    }
  }
  return found;
}

std::string_view allowed_methods(std::string_view name) {
  if (find_api_route(name, /*prefers_post=*/false)->is_post) {
    return "POST";
  }
  return find_api_route(name, /*prefers_post=*/true)->is_post ? "GET, HEAD, POST" : "GET, HEAD";
}

}  // namespace quorate::http_api
