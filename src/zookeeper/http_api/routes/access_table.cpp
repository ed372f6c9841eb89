#include <cstdint>
#include <string_view>

#include "zookeeper/http_api/routes/tables.hpp"

namespace quorate::http_api::tables {

ApiRoutes access_rows() {
  return {
      get_route("acl", "Read an ACL with its password hashes", "WholeAcl", {path_parameter(), read_level_parameter()},
                "It needs the admin permission."),
      get_route("access", "List the grants, closed paths, operators and revocations", "AccessRules", {},
                "It needs an operator."),
      get_route("access/check", "Explain what an identity may do at a path", "AccessDecision",
                {Param::text("identity", "Such as x509:CN=billing. Only an operator may name another's.").required(),
                 path_parameter("A path, which need not exist.")}),
      post_route("acl/digest", "Make the id of a digest entry", "DigestId",
                 {Param::text("user", "A name without a colon.").required(),
                  Param::text("password", "The user's password.").required()}),
      post_route("acl/preview", "Tell what an ACL would allow the caller", "AclPreview", {acl_text_parameter()}),
  };
}

constexpr std::string_view access_schemas = R"(
AccessRule
  kind                revoked|operator|closed|read|write
  identity            string?        A digest identity is shown without its hash.
  path                string?
  certificate         string?        Set if only this certificate of the identity is revoked.
AccessRules
  rules               AccessRule[]
AccessDecision
  identity            string
  path                string
  exists              boolean?       Null if the grants hide that from the caller.
  read                boolean?       Each of the five permissions is null if it depends.
  write               boolean?       For a missing znode, this and the next three say whether it may be created.
  create              boolean?       Create children.
  delete              boolean?       Delete children.
  admin               boolean?       Change the ACL.
  depends_on          address|password[]
  reason              string
WholeAcl +ReadPoint
  stat                Stat
  acl                 AclEntry[]
DigestId
  id                  string         Hashed with the server's algorithm.
AclPreview
  granted             read|write|create|delete|admin[]
)";

std::string_view access_answers() {
  return access_schemas;
}

}  // namespace quorate::http_api::tables
