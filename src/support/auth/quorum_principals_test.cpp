#include "support/auth/quorum_principals.hpp"

#include <gtest/gtest.h>

namespace quorate::auth {
namespace {

QuorumPrincipals principals_with(const std::string& learner, const std::string& service) {
  return QuorumPrincipals{.learner = {.principal = learner}, .service = service}.with_realms();
}

TEST(QuorumPrincipals, the_service_gets_the_host_and_the_realm_of_the_learner) {
  EXPECT_EQ(principals_with("zk/a@R", "zk/_HOST").service_at("B.Example"), "zk/b.example@R");
  EXPECT_EQ(principals_with("zk/a@R", "zk/_HOST@S").service_at("b"), "zk/b@S");
  EXPECT_EQ(principals_with("zk/a@R", "zk/localhost").service_at("b"), "zk/localhost@R");
  EXPECT_EQ(principals_with("zk@R", "zk").service_at("b"), "zk@R");
}

TEST(QuorumPrincipals, only_the_host_may_differ_from_the_own_principal) {  // S-307
  const QuorumPrincipals principals = principals_with("zk/a@R", "zk/_HOST");
  EXPECT_TRUE(principals.admits("zk/b@R", "B"));
  for (const char* other : {"zk/a@R", "zk/c@R", "zk/b@S", "zk/b@r", "hdfs/b@R", "zk@R", "b@R", "zk/b", "zk/b/c@R",
                            R"(zk\/b@R)", R"(zk/b\@R@S)", R"(zk/b@R\@S)", "zk/_HOST@R", ""}) {
    EXPECT_FALSE(principals.admits(other, "b")) << other;
  }
  EXPECT_FALSE(principals.admits("zk@R", ""));
}

TEST(QuorumPrincipals, a_shared_principal_is_valid_for_every_host) {  // S-307
  const QuorumPrincipals principals = principals_with("zk/all@R", "zk/all");
  EXPECT_TRUE(principals.admits("zk/all@R", "b"));
  EXPECT_TRUE(principals.admits("zk/b@R", "b"));
  for (const char* other : {"zk/all@S", "zk/c@R", "zk@R", "hdfs/all@R"}) {
    EXPECT_FALSE(principals.admits(other, "b")) << other;
  }
}

}  // namespace
}  // namespace quorate::auth
