// Properties of the start table as a whole. simulation/sim/storage_tests/start_table_test.cpp tests each row on
// real files.

#include "replicated_log/storage/opening/decide.hpp"

#include <gtest/gtest.h>
#include <set>
#include <utility>
#include <vector>

#include "replicated_log/storage/opening/explain_damage.hpp"

namespace quorate::storage {
namespace {

template <class Column>
std::vector<Column> values_through(Column last) {
  std::vector<Column> values;
  for (int value = 0; value <= std::to_underlying(last); ++value) {
    values.push_back(static_cast<Column>(value));
  }
  return values;
}

std::vector<Case> all_cases() {
  std::vector<Case> cases;
  for (const Order order : values_through(Order::none)) {
    for (const DirectoryState directory : values_through(DirectoryState::in_cluster)) {
      for (const LogState log : values_through(LogState::accepted)) {
        for (const Role role : values_through(Role::member)) {
          cases.push_back({.order = order, .directory = directory, .log = log, .role = role});
        }
      }
    }
  }
  return cases;
}

TEST(Decide, exactly_one_row_matches_each_case_and_each_row_matches_some_case) {
  std::set<std::size_t> used;
  for (const Case& each : all_cases()) {
    const std::vector<Plan> plans = matching_rows(each);
    ASSERT_EQ(plans.size(), 1U) << ::testing::PrintToString(each);
    used.insert(plans.front().row);
  }
  EXPECT_EQ(used.size(), *used.rbegin());
}

TEST(Decide, only_a_refusal_or_a_resync_has_a_reason) {
  for (const Case& each : all_cases()) {
    const Plan plan = matching_rows(each).front();
    EXPECT_EQ(plan.reason != Reason::none,
              plan.action == Action::refuse || plan.action == Action::resync || plan.action == Action::settle_copy)
        << plan.row;
  }
}

TEST(Decide, damage_is_never_hidden_and_is_cut_or_set_aside_only_beside_peers) {
  for (const Case& each : all_cases()) {
    const Plan plan = matching_rows(each).front();
    if (plan.action == Action::start || plan.action == Action::ask_then_start) {
      EXPECT_EQ(each.log, LogState::intact) << plan.row;
    }
    if (each.role == Role::standalone || each.role == Role::unlisted || each.role == Role::lone) {
      EXPECT_TRUE(plan.action != Action::cut_and_fetch && plan.action != Action::resync) << plan.row;
    }
  }
}

TEST(Explain, every_cause_of_damage_has_a_text_of_its_own) {
  std::set<std::string> texts;
  for (const Fault::Cause cause : values_through(Fault::Cause::begins_after_snapshot)) {
    const std::string text = explain({.fault = {.cause = cause, .detail = "a path with {braces}"}, .file = {}});
    EXPECT_TRUE(texts.insert(text).second) << text;
  }
}

}  // namespace
}  // namespace quorate::storage
