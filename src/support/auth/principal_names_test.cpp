#include "support/auth/principal_names.hpp"

#include <fstream>
#include <gtest/gtest.h>
#include <ranges>
#include <utility>

namespace quorate::auth {
namespace {

std::string mapped(std::string_view principal, PrincipalNames::Removed removed, std::string_view rules = "DEFAULT") {
  return PrincipalNames::create(rules, removed)->identity_of(principal, "HOME").value();
}

std::vector<std::string> tab_separated(const std::string& line) {
  std::vector<std::string> fields;
  for (const auto field : std::views::split(line, '\t')) {
    fields.emplace_back(field.begin(), field.end());
  }
  return fields;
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

// The first row holds principals, and every other row holds rules and the short name of each principal, or - for none.
// test/security/protections.py checks that ZooKeeper's KerberosName gives these names.
TEST(PrincipalNames, rules_give_the_names_that_zookeeper_gives) {
  const std::string here = __FILE__;
  std::ifstream table(here.substr(0, here.rfind('/')) + "/testdata/auth_to_local.tsv");
  std::string line;
  ASSERT_TRUE(std::getline(table, line));
  const std::vector<std::string> principals = tab_separated(line);
  int rows = 0;
  for (; std::getline(table, line); ++rows) {
    const std::vector<std::string> row = tab_separated(line);
    ASSERT_EQ(row.size(), principals.size()) << line;
    const Result<PrincipalNames> names = PrincipalNames::create(row[0], {.host = true, .realm = true});
    EXPECT_TRUE(names) << row[0] << " is refused: " << names.error().message;
    for (std::size_t column = 1; names && column < row.size(); ++column) {
      const std::string wanted = row[column] == "-" ? principals[column] : row[column].substr(1);
      EXPECT_EQ(names->identity_of(principals[column], "HOME").value_or("(error)"), wanted) << row[0];
    }
  }
  EXPECT_GT(rows, 50);
}

TEST(PrincipalNames, rules_that_java_refuses_or_pcre2_would_misread_are_refused) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"x", "neither DEFAULT"},
      {"RULE:[1]", "neither DEFAULT"},
      {"RULE:[1:$1](", "neither DEFAULT"},
      {"RULE:[1:$1]((a|b)c)", "cannot contain a parenthesis"},
      {"RULE:[1:$1]s/a/", "neither DEFAULT"},
      {"RULE:[1:$1]s/a/b/L", "rule 2"},
      {"RULE:[1:$2]", "from 0 to 1"},
      {"RULE:[1:$]", "from 0 to 1"},
      {"RULE:[1:$1]s/(a)/$2/", "names no group"},
      {"RULE:[1:$1]s/a/$/", "names no group"},
      {"RULE:[1:$1]s/(a)/\\1/", "write $1"},
      {"RULE:[1:$1]([[:alpha:]]+)", "write \\p{Alpha}"},
      {"RULE:[1:$1](*@HOME)", "nothing to repeat"},
      {"RULE:[1:$1](a{,2})", "no repetition"},
      {"RULE:[1:$1]([^a[b]])", "starts with ^"},
      {"RULE:[1:$1]([z-a])", "range"},
      {"RULE:[1:$1](a\\K)", "\\K is not supported"},
      {"RULE:[1:$1](\\p{javaLowerCase})", "not supported"},
      {"RULE:[1:$1]s/(?x)a b//", "supported flags"},
      {"RULE:[1:$1]s/(?i)(a)\\1//", "back reference"},
      {"RULE:[1:$1]s/(a*)*//", "can be empty"},
      {"RULE:[1:$1]s/(?=(a))//", "lookaround"},
      {"RULE:[1:$1]s/(?<=a*)b//", "lookbehind"},
      {"RULE:[1:$1]s/" + std::string(5000, '(') + "//", "nested"},
      {"RULE:[1:$1](" + std::string(5000, '[') + ")", "nested"},
      {"RULE:[1:$1](\xFF)", "UTF-8"}};
  for (const auto& [rules, cause] : cases) {
    const Result<PrincipalNames> names = PrincipalNames::create(rules, {});
    ASSERT_FALSE(names) << rules;
    EXPECT_TRUE(names.error().message.contains(cause)) << rules << ": " << names.error().message;
  }
}

TEST(PrincipalNames, a_rule_without_an_answer_refuses_the_login_and_no_later_rule_is_tried) {
  const auto cause = [](const std::string& rule, const std::string& user) {
    const Result<std::string> identity =
        PrincipalNames::create(rule + " DEFAULT", {})->identity_of(user + "@HOME", "HOME");
    return identity ? "none" : identity.error().message;
  };
  EXPECT_TRUE(cause("RULE:[1:$1]s/(a+)+b//", std::string(60, 'a')).contains("match limit"));
  EXPECT_TRUE(cause("RULE:[1:$1](.*.*.*.*.*.*.*b)", std::string(200, 'a')).contains("match limit"));
  EXPECT_TRUE(cause("RULE:[1:$1](.*)", std::string(1025, 'a')).contains("longer than 1024"));
  EXPECT_TRUE(cause("RULE:[1:$1](admin$.*)", "admin\r").contains("line break"));
  EXPECT_TRUE(cause("RULE:[1:$1](.*)", "\xFF").contains("not UTF-8"));
  EXPECT_TRUE(cause("RULE:[1:$1](admin\\b.*)", "admin\xC3\xA9").contains("not ASCII"));
  EXPECT_EQ(cause("RULE:[1:$1]s/(.*)-(.*)x/$2/", std::string(255, 'a')), "none");
}

}  // namespace
}  // namespace quorate::auth
