#include "zookeeper/tree/acl/scheme_ids.hpp"

#include <gtest/gtest.h>

namespace quorate::tree {
namespace {

TEST(SchemeIds, principals) {  // Protocol 6.3
  for (const char* id : {"", "bob", "a/b", "a/b/c", "a@R", "a/b@R"}) {
    EXPECT_TRUE(is_principal_name(id)) << id;
  }
  for (const char* id : {"a@b@c", "a/b/c@R", "a@R/b"}) {
    EXPECT_FALSE(is_principal_name(id)) << id;
  }
}

TEST(SchemeIds, distinguished_names) {
  for (const char* id :
       {"CN=a", "cn=a, O=b;C=NL", "CN=a+OU=b", R"(O=A\, B\2B,CN="x, y")", "1.2.840.1=#16017a", "CN="}) {
    EXPECT_TRUE(is_distinguished_name(id)) << id;
  }
  for (const char* id : {"bob", "X=a", "CN=a,", "CN=a,b", "CN=\"a", "CN=a\\", "CN=<a>", "=a", "1..2=a"}) {
    EXPECT_FALSE(is_distinguished_name(id)) << id;
  }
}

}  // namespace
}  // namespace quorate::tree
