#include "zookeeper/tree/access/exposure.hpp"

#include <gtest/gtest.h>
#include <string>

namespace quorate::tree {
namespace {

class Exposure : public ::testing::Test {
 protected:
  using Kind = AccessRule::Kind;

  void add(Kind kind, Identity identity, std::string_view path) {
    ASSERT_EQ(rules.change({.rule = {.kind = kind, .identity = identity, .target = path}}), Status::ok);
  }
  std::string exposed(std::string_view from, std::string_view to, Identity caller = {"super", ""}) const {
    return first_exposed(rules, CredentialsView(&caller, 1), {.from = from, .to = to},
                         [](std::string_view path) { return !path.ends_with("missing"); });
  }

  const Identity ann{"x509", "ann"};
  const Identity bob{"x509", "bob"};
  AccessTable rules;
};

TEST_F(Exposure, a_destination_must_admit_nobody_new) {
  EXPECT_EQ(exposed("/a", "/b"), "");
  add(Kind::writes, ann, "/a");
  EXPECT_EQ(exposed("/a", "/a-old"), "/a");
  EXPECT_EQ(exposed("/a/x", "/"), "/a/x");
  EXPECT_EQ(exposed("/a/x", "/a/y"), "");
  EXPECT_EQ(exposed("/open", "/a/y"), "");
  add(Kind::closed, {}, "/b");
  EXPECT_EQ(exposed("/a", "/b/a"), "");
  add(Kind::writes, ann, "/b");
  EXPECT_EQ(exposed("/a", "/b/a"), "");
  add(Kind::reads, bob, "/b");
  EXPECT_EQ(exposed("/a", "/b/a"), "/a");
  add(Kind::reads, bob, "/a");
  EXPECT_EQ(exposed("/a", "/b/a"), "");
  add(Kind::writes, bob, "/b");
  EXPECT_EQ(exposed("/a", "/b/a"), "/a");
  EXPECT_EQ(exposed("/a", "/b/a", bob), "") << "the caller's own gain";
}

TEST_F(Exposure, rules_below_both_paths_count_where_znodes_exist) {
  add(Kind::writes, ann, "/a/missing");
  EXPECT_EQ(exposed("/a", "/b"), "");
  add(Kind::writes, ann, "/a/x");
  EXPECT_EQ(exposed("/a", "/b"), "/a/x");
  add(Kind::writes, ann, "/b/x");
  add(Kind::reads, bob, "/b/x/missing");
  EXPECT_EQ(exposed("/a", "/b"), "");
  add(Kind::reads, bob, "/b/x/y");
  EXPECT_EQ(exposed("/a", "/b"), "/a/x/y");
}

TEST_F(Exposure, a_stranger_learns_nothing_and_a_grant_for_anyone_is_no_guard) {
  add(Kind::writes, ann, "/a");
  EXPECT_EQ(exposed("/a", "/b", bob), "");
  EXPECT_EQ(exposed("/a", "/b", ann), "/a");
  EXPECT_EQ(exposed("/a", "relative"), "");
  add(Kind::writes, anyone, "/a");
  EXPECT_EQ(exposed("/a", "/b"), "");
}

}  // namespace
}  // namespace quorate::tree
