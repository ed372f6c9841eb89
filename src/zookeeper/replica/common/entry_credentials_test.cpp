#include "zookeeper/replica/common/entry_credentials.hpp"

#include <gtest/gtest.h>

#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/tree/acl/acl.hpp"

namespace quorate::replica {
namespace {

// Returns the result of validating an ACL with `scheme`, sent by the SASL user `user` to a server that enables only the
// sasl scheme.
tree::Status verdict_on_acl(std::string_view user, std::string_view scheme, std::uint32_t level) {
  const std::vector<std::string> schemes = {"sasl"};
  const std::vector<tree::Identity> credentials = {{.scheme = "sasl", .id = user}};
  const std::vector<tree::AclEntry> acl = {{.permissions = 1, .identity = {.scheme = scheme, .id = "CN=ann"}}};
  const Submission write{.kind = wire::CommandKind::client_request,
                         .credentials = credentials,
                         .opcode = wire::Opcode::create,
                         .request = scheme};
  std::vector<tree::Identity> storage;
  std::vector<tree::AclEntry> stored;
  return tree::AclTable::normalise(acl, with_scheme_permits(write, schemes, level, storage), stored);
}

TEST(EntryCredentials, a_scheme_needs_its_setting_and_the_feature_level) {
  EXPECT_EQ(verdict_on_acl("bob", "sasl", formats::acl_schemes_level), tree::Status::ok);
  EXPECT_EQ(verdict_on_acl("bob", "x509", formats::acl_schemes_level), tree::Status::invalid_acl);
  EXPECT_EQ(verdict_on_acl("bob", "sasl", formats::extended_ids_level), tree::Status::invalid_acl);
}

TEST(EntryCredentials, older_members_never_see_a_user_named_super) {
  EXPECT_EQ(verdict_on_acl("bob", "auth", formats::first_feature_level), tree::Status::ok);
  EXPECT_EQ(verdict_on_acl("super", "auth", formats::first_feature_level), tree::Status::invalid_acl);
  EXPECT_EQ(verdict_on_acl("super", "auth", formats::acl_schemes_level), tree::Status::ok);
}

TEST(EntryCredentials, only_clusters_that_enable_a_scheme_rise_to_its_level) {
  EXPECT_EQ(formats::level_to_use(3, false, false), 1U);
  EXPECT_EQ(formats::level_to_use(3, true, false), 2U);
  EXPECT_EQ(formats::level_to_use(3, false, true), 3U);
  EXPECT_EQ(formats::level_to_use(1, true, true), 1U);
}

}  // namespace
}  // namespace quorate::replica
