#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {

ApiRoutes login_rows() {
  return {
      get_route("login", "Describe the caller", "Login", {}, {}, Access::anyone),
      post_route("login", "Log in, and get a token", "Login",
                 {Param::text("scheme", "digest, sasl or x509.").by_default("digest"),
                  Param::text("user", "The user's name.").not_with("scheme=x509"),
                  Param::text("password", "The user's password.").not_with("scheme=x509")},
                 {}, Access::anyone),
      post_route("logout", "End the login of the request's token", "Login", {}, {}, Access::anyone),
      get_route("openapi.json", "Get this description", "Description", {}, {}, Access::anyone),
  };
}

constexpr std::string_view login_schemas = R"(
Description
  openapi             string
  info                object
  paths               object
  components          object
Login
  token?              string         Of a POST to login. This server accepts it for 8 hours.
  user                string?        Null without a login.
  scheme              string
  super               boolean
  may_read            boolean        False if the server requires another login.
  reason              string?        Why may_read is false.
  schemes             digest|sasl|x509[] Those on offer, beginning with one that suffices.
  cluster_name        string?
  cluster_color       string?
)";

std::string_view login_answers() {
  return login_schemas;
}

}  // namespace quorate::http_api::tables
