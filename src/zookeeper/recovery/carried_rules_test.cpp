// Tests which restrictions a recovery carries over.

#include "zookeeper/recovery/carried_rules.hpp"

#include <gtest/gtest.h>

#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::recovery {
namespace {

using RuleType = tree::AccessRule::Kind;
using Texts = std::vector<std::string>;

tree::AccessRule rule_for(RuleType kind, std::string_view identity, std::string_view target = {}) {
  return {
      .kind = kind, .identity = identity.empty() ? tree::Identity{} : tree::parse_identity(identity), .target = target};
}

tree::AccessTable table_with(const std::vector<tree::AccessRule>& rules) {
  tree::AccessTable table;
  for (const tree::AccessRule& rule : rules) {
    EXPECT_EQ(table.change({.rule = rule}), tree::Status::ok);
  }
  return table;
}

Texts carried_between(const tree::AccessTable& kept, const tree::AccessTable& latest) {
  Texts lines;
  const RuleSteps steps = restrictions_between(kept, latest).value();
  for (const formats::RuleStep& step : steps) {
    lines.push_back(describe(wire::decode_access_change(step.change).value()));
  }
  return lines;
}

TEST(CarriedRules, each_kind_of_restriction_is_carried_and_no_widening) {
  const tree::AccessTable wide =
      table_with({rule_for(RuleType::operates, "sasl:boss"), rule_for(RuleType::writes, "sasl:a", "/a"),
                  rule_for(RuleType::writes, "sasl:b", "/b"), rule_for(RuleType::revoked, "digest:c:HASH")});
  const tree::AccessTable narrow =
      table_with({rule_for(RuleType::reads, "sasl:a", "/a"), rule_for(RuleType::closed, "", "/b"),
                  rule_for(RuleType::writes, "sasl:d", "/open"), rule_for(RuleType::revoked, "digest:c")});
  EXPECT_EQ(carried_between(wide, narrow),
            (Texts{"removed the operator sasl:boss", "removed the grant for sasl:a to write /a",
                   "removed the grant for sasl:b to write /b", "revoked digest:c", "closed /b",
                   "added a grant for sasl:a to read /a", "added a grant for sasl:d to write /open"}));
  EXPECT_EQ(carried_between(wide, wide), Texts{});
  EXPECT_EQ(carried_between(narrow, {}), Texts{});
  EXPECT_EQ(
      carried_between(table_with({rule_for(RuleType::reads, "sasl:a", "/a")}),
                      table_with({rule_for(RuleType::writes, "sasl:a", "/a"),
                                  rule_for(RuleType::writes, "sasl:b", "/a"), rule_for(RuleType::operates, "sasl:b")})),
      Texts{});
}

TEST(CarriedRules, the_result_permits_nothing_that_either_side_denies) {
  const std::vector<std::string_view> paths{"/", "/a", "/a/b", "/a-b", "/c"};
  const std::vector<std::string_view> users{"sasl:x", "sasl:y", "anyone"};
  Prng prng(1);
  const auto draw = [&] {
    tree::AccessTable table;
    for (std::uint64_t left = prng.below(6); left > 0; --left) {
      const auto kind = static_cast<RuleType>(1 + prng.below(5));
      const std::string_view user = kind == RuleType::closed ? "" : users[prng.below(users.size())];
      (void)table.change(
          {.rule = rule_for(kind, user, kind < RuleType::closed ? "" : paths[prng.below(paths.size())])});
    }
    return table;
  };
  for (int round = 0; round < 5000; ++round) {
    const tree::AccessTable kept = draw();
    const tree::AccessTable latest = draw();
    tree::AccessTable both = kept;
    const RuleSteps steps = restrictions_between(kept, latest).value();
    for (const formats::RuleStep& step : steps) {
      ASSERT_EQ(both.replay(wire::decode_access_change(step.change).value()), tree::Status::ok);
    }
    for (const std::string_view user : users) {
      const tree::Identity login = tree::parse_identity(user);
      for (const std::string_view path : paths) {
        for (const tree::Right right : {tree::Right::read, tree::Right::write}) {
          const auto permits = [&](const tree::AccessTable& rules) { return rules.permits({&login, 1}, path, right); };
          ASSERT_TRUE(!permits(both) || (permits(kept) && permits(latest))) << round << " " << user << " " << path;
        }
      }
    }
  }
}

TEST(CarriedRules, only_what_is_still_in_force_after_the_kept_data_counts) {
  const formats::DataEnd end{.cluster = 7, .zxid = 50, .time_ms = 5000};
  const tree::AccessTable kept = table_with({rule_for(RuleType::writes, "sasl:a", "/a")});
  const auto step = [](std::uint64_t zxid, bool removes) {
    return formats::RuleStep{zxid, wire::encode_access_change({rule_for(RuleType::revoked, "sasl:a"), removes})};
  };
  const auto carried = [&](KnownRules source) {
    return carried_between(kept, latest_rules(kept, end, {std::move(source)}).value());
  };
  const Texts revocation{"revoked sasl:a"};
  EXPECT_EQ(carried({.log = {.steps = {step(60, false)}, .through = 70}, .time_ms = 7000}), revocation);
  EXPECT_EQ(carried({.log = {.steps = {step(60, false), step(61, true)}, .through = 70}, .time_ms = 7000}), Texts{});
  EXPECT_EQ(carried({.log = {.steps = {step(30, false)}, .through = 40}, .time_ms = 4000}), Texts{}) << "a lag";
  EXPECT_EQ(carried({.log = {.steps = {step(30, false)}, .through = 40}, .time_ms = 9000}), revocation) << "a fork";
  EXPECT_EQ(carried({.log = {.steps = {step(60, false)}, .through = 70}, .time_ms = 4000, .is_set_aside = true}),
            Texts{})
      << "a fork that was given up before";

  KnownRules snapshot{
      .log = {.after = 70, .through = 70}, .time_ms = 7000, .snapshot_includes = {{.cluster = 8, .zxid = 70}}};
  snapshot.snapshot_rules = table_with({rule_for(RuleType::closed, "", "/a")});
  EXPECT_EQ(carried(snapshot), Texts{}) << "an unrelated cluster";
  snapshot.snapshot_includes.push_back(end);
  EXPECT_EQ(carried(snapshot), (Texts{"removed the grant for sasl:a to write /a", "closed /a"}));
}

}  // namespace
}  // namespace quorate::recovery
