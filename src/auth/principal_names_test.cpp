#include "auth/principal_names.hpp"

#include <gtest/gtest.h>

namespace quorate::auth {
namespace {

std::string mapped(std::string_view principal, PrincipalNames::Removed removed, std::string_view rules = "DEFAULT") {
  return PrincipalNames::create(rules, removed)->identity_of(principal, "HOME");
}

TEST(PrincipalNames, host_and_realm_are_removed_on_request) {
  EXPECT_EQ(mapped("kafka/b1@HOME", {}), "kafka/b1@HOME");
  EXPECT_EQ(mapped("kafka/b1@HOME", {.host = true}), "kafka@HOME");
  EXPECT_EQ(mapped("kafka/b1@HOME", {.realm = true}), "kafka/b1");
  EXPECT_EQ(mapped("ann@HOME", {.host = true, .realm = true}), "ann");
}

TEST(PrincipalNames, a_principal_without_a_rule_keeps_its_full_name) {
  for (const char* principal : {"kafka/b1@OTHER", "kafka/a/b@HOME", "kafka\\@HOME@OTHER"}) {
    EXPECT_EQ(mapped(principal, {.host = true, .realm = true}), principal);
  }
}

TEST(PrincipalNames, the_first_rule_that_applies_decides) {
  constexpr std::string_view rules =
      R"(RULE:[2:$1@$0](nn@OTHER)s/.*/hdfs/ RULE:[1:$1@$0](.*@A\.B)s/(.*)@.*/ad-$1/ RULE:[1:$1](x.*)s/o/0/g DEFAULT)";
  constexpr PrincipalNames::Removed both{.host = true, .realm = true};
  EXPECT_EQ(mapped("nn/h@OTHER", both, rules), "hdfs");
  EXPECT_EQ(mapped("ann/h@OTHER", both, rules), "ann/h@OTHER");
  EXPECT_EQ(mapped("ann@A.B", both, rules), "ad-ann");
  EXPECT_EQ(mapped("xoo@OTHER", both, rules), "x00");
  EXPECT_EQ(mapped("ann@HOME", both, rules), "ann");
}

TEST(PrincipalNames, rules_that_would_be_misread_are_refused) {
  for (const char* rules : {"x", "RULE:[1]", "RULE:[1:$1](", "RULE:[1:$1](\\d+)", "RULE:[1:$1]s/.*?//",
                            "RULE:[1:$1]s/a/", "RULE:[1:$1]s/a/b/L"}) {
    EXPECT_FALSE(PrincipalNames::create(rules, {})) << rules;
  }
}

}  // namespace
}  // namespace quorate::auth
