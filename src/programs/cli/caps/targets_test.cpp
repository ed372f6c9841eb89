#include "programs/cli/caps/targets.hpp"

#include <gtest/gtest.h>
#include <initializer_list>

namespace quorate::cli::caps {
namespace {

using replica::CapScope;

void expect_doubts(CapScope scope, bool is_doubted, std::initializer_list<const char*> targets) {
  for (const char* target : targets) {
    const replica::Cap cap{.scope = scope, .target = target};
    EXPECT_TRUE(replica::check_cap_target(cap)) << target;
    EXPECT_EQ(!doubt_about_target(cap).empty(), is_doubted) << target;
  }
}

TEST(cap_targets, patterns_and_other_spellings_are_doubted) {  // S-215
  expect_doubts(
      CapScope::identity, true,
      {"digest:app-*", "digest:a,b", "digest: a", "sasl:*@EXAMPLE.COM", "sasl:app[12]", "x509:batch", "x509:*",
       "x509:CN=*", "x509:CN=app-*", "x509:CN=a, O=b", "x509:cn=a", "x509:CN = a", "x509:/CN=a", "x509:CN=a,"});
  expect_doubts(CapScope::address, true, {"0.0.0.0", "::", "10.8.0.0", "2001:db8::", "224.0.0.1", "ff02::1"});
  expect_doubts(CapScope::subtree, true, {"/app-*", "/app/*", "/*/locks", "/a?", "/{a,b}", "/a,/b", "/a "});
}

TEST(cap_targets, exact_names_are_not) {
  expect_doubts(CapScope::identity, false,
                {"digest:app-1", "sasl:kafka/host@EXAMPLE.COM", "x509:CN=*.example.com,O=A B", "x509:CN=a\\, b+UID=c",
                 "x509:1.2.840.113549.1.9.1=#1603,CN=a"});
  expect_doubts(CapScope::address, false, {"0.0.0.0/0", "::/0", "::1", "10.8.0.0/16", "10.8.0.0/32", "10.8.1.0"});
  expect_doubts(CapScope::subtree, false, {"/", "/a b", "/dc=a,dc=b"});
}

}  // namespace
}  // namespace quorate::cli::caps
