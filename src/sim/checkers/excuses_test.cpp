#include "sim/checkers/excuses.hpp"

#include <cstddef>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <gtest/gtest.h>
#include <iterator>
#include <string>
#include <vector>

#include "sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

std::filesystem::path source_folder() {
  return std::filesystem::path(__FILE__).parent_path() / ".." / "..";
}

// Returns the code of all simulators, without white space, tests and the tables themselves.
std::string simulator_code() {
  std::string code;
  for (const char* folder : {"sim", "lab/migration", "rsm/simulation"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(source_folder() / folder)) {
      const std::string name = entry.path().stem().string();
      if (entry.is_regular_file() && !name.ends_with("_test") && name != "excuses" && name != "check_counter") {
        std::ifstream file(entry.path());
        code.append(std::istreambuf_iterator<char>(file), {});
      }
    }
  }
  std::erase_if(code, [](char each) { return each == ' ' || each == '\n'; });
  return code;
}

TEST(Excuses, the_page_has_the_rows_of_the_table_and_a_reason_for_each) {
  std::ifstream page(source_folder() / ".." / "docs" / "internals" / "excuses.md");
  std::vector<std::string> rows;
  for (std::string line; std::getline(page, line);) {
    if (line.starts_with("| `")) {
      EXPECT_TRUE(line.ends_with(". |")) << line;
      rows.push_back(line.substr(0, line.rfind(" | ")));
    }
  }
  ASSERT_EQ(rows.size(), excuse_table.size());
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const Excuse& excuse = excuse_table[i];
    EXPECT_EQ(rows[i], fmt::format("| `{}`{}{}", excuse.id, excuse.rules.empty() ? "" : " | ", excuse.rules));
  }
}

TEST(Excuses, each_one_is_used) {
  const std::string code = simulator_code();
  for (const Excuse& excuse : excuse_table) {
    const char* const call = excuse.rules.empty() ? "spares" : "unless";
    EXPECT_TRUE(code.contains(fmt::format("{}(\"{}\"", call, excuse.id))) << excuse.id;
  }
}

TEST(Excuses, each_rule_that_is_reported_is_also_counted) {
  const std::string code = simulator_code();
  for (const std::string call : {"violate(\"", "violate(core,\""}) {
    for (std::size_t at = code.find(call); at != std::string::npos; at = code.find(call, at + 1)) {
      const std::size_t start = at + call.size();
      const std::string rule = code.substr(start, code.find('"', start) - start);
      const auto is_passed_to = [&](const char* name) { return code.contains(fmt::format("{}(\"{}\"", name, rule)); };
      if (rule.contains('-')) {
        EXPECT_TRUE(is_passed_to("checks") || is_passed_to("checks_deadline") || is_passed_to("is_checking")) << rule;
      }
    }
  }
}

TEST(Excuses, an_occasion_counts_as_one_check_or_for_its_first_excuse) {
  CheckCounter counter;
  const bool is_checked = counter.checks("R-212", unless("new-leader", false));
  const bool is_excused = !counter.checks("R-212", unless("new-leader", true), unless("recent-pause", true));
  EXPECT_TRUE(is_checked && is_excused);
  counter.excuses("R-113", unless("sole-voter", true));
  CheckCounts sum = counter.counts();
  sum.add(counter.counts());
  const std::string text = sum.describe(false);
  EXPECT_TRUE(text.contains(fmt::format("{:<37} {:>12} {:>12}\n", "R-212", 2, 2))) << text;
  EXPECT_TRUE(text.contains("more often than checked:\n  R-113\n")) << text;
  EXPECT_TRUE(text.contains("new-leader") && !text.contains("recent-pause")) << text;
  for (const auto rule : rule_table) {
    EXPECT_TRUE(text.contains(rule)) << rule;
  }
}

TEST(Excuses, a_rollback_excuses_a_fork_but_not_a_message_ahead_of_the_disk) {  // I-106, I-112
  Judges judges;
  judges.expect_loss();
  judges.snapshot_saved({.term = Term{1}, .index = Index{1}}, 0);
  EXPECT_FALSE(judges.violation());
  judges.sent(NodeId{1}, NodeId{2}, raft::HeartbeatReply{.term = Term{1}, .round = 1});
  EXPECT_EQ(judges.violation().value_or(Violation{}).invariant, "I-106");
}

TEST(Excuses, limits_hold_after_an_accepted_loss) {  // I-406
  Judges judges;
  judges.retire();
  judges.judge_limit(NodeId{1}, "snapshots", 2, 1);
  EXPECT_EQ(judges.violation().value_or(Violation{}).invariant, "I-406");
}

}  // namespace
}  // namespace quorate::sim
