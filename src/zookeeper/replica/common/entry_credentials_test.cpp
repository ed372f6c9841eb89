#include "zookeeper/replica/common/entry_credentials.hpp"

#include <gtest/gtest.h>

#include "zookeeper/tree/acl/acl.hpp"

namespace quorate::replica {
namespace {

// Returns the result of validating an ACL with `scheme`, sent by the SASL user `user` to a server that enables only the
// sasl scheme.
tree::Status verdict_on_acl(std::string_view user, std::string_view scheme) {
  const std::vector<std::string> schemes = {"sasl"};
  const std::vector<tree::Identity> credentials = {{.scheme = "sasl", .id = user}};
  const std::vector<tree::AclEntry> acl = {{.permissions = 1, .identity = {.scheme = scheme, .id = "CN=ann"}}};
  const Submission write{.kind = wire::CommandKind::client_request,
                         .credentials = credentials,
                         .opcode = wire::Opcode::create,
                         .request = scheme};
  std::vector<tree::Identity> storage;
  std::vector<tree::AclEntry> stored;
  return tree::AclTable::normalise(acl, with_scheme_permits(write, schemes, storage), stored);
}

TEST(EntryCredentials, a_scheme_needs_its_setting) {
  EXPECT_EQ(verdict_on_acl("bob", "sasl"), tree::Status::ok);
  EXPECT_EQ(verdict_on_acl("bob", "x509"), tree::Status::invalid_acl);
}

TEST(EntryCredentials, a_user_named_super_keeps_its_login) {
  EXPECT_EQ(verdict_on_acl("super", "auth"), tree::Status::ok);
}

}  // namespace
}  // namespace quorate::replica
