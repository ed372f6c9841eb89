#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <map>
#include <string>

#include "simulation/sim/checkers/excuses.hpp"
#include "support/base/ensure.hpp"

namespace quorate::sim {

// Counts how often each rule was checked, and how often an excuse (a named exception) applied instead. The arrays are
// indexed like the tables in excuses.hpp.
struct CheckCounts {
  std::array<std::uint64_t, rule_table.size()> checked{};
  std::array<std::uint64_t, rule_table.size()> excused{};
  std::array<std::uint64_t, excuse_table.size()> uses{};

  void add(const CheckCounts& other);
  // Formats the counts for the report of a campaign. The text lists every rule, but unused excuses only if
  // `is_verbose`.
  [[nodiscard]] std::string describe(bool is_verbose) const;
};

// An excuse, and whether its condition holds now.
struct Exemption {
  ExcuseId excuse;
  bool applies = false;
};

[[nodiscard]] constexpr Exemption unless(ExcuseId excuse, bool applies) {
  return {.excuse = excuse, .applies = applies};
}

// The invariant checkers ask this class whether a rule is enforced, so that every exception has a name and is counted:
//
//   if (is_owed && checks("R-206", unless("voter-in-doubt", is_in_doubt)) && !is_given) {
//     violate("R-206", ...);
//   }
//
// The names are converted to table indexes at compile time, so a call only has to increment a counter.
class CheckCounter {
 public:
  // Returns true and counts a check if no excuse applies. Otherwise counts the first excuse that applies, and returns
  // false.
  template <std::same_as<Exemption>... Exemptions>
  bool checks(RuleId rule, Exemptions... exemptions) {
    if ((excuses(rule, exemptions) || ...)) {
      return false;
    }
    ++counts_.checked[rule.index()];
    return true;
  }

  // Returns whether the excuse applies, and if so counts it. Unlike checks(), this never counts a check of the rule.
  bool excuses(RuleId rule, Exemption exemption) {
    ensure(exemption.excuse.covers(rule), "the table of excuses lists this rule for this excuse");
    if (exemption.applies) {
      ++counts_.excused[rule.index()];
    }
    return spares(exemption.excuse, exemption.applies);
  }

  // Returns `applies`, and counts the excuse if it applies. This is for excuses that skip the injection of a fault, and
  // so belong to no rule.
  bool spares(ExcuseId excuse, bool applies) {
    if (applies) {
      ++counts_.uses[excuse.index()];
    }
    return applies;
  }

  // Returns `is_reached`, and counts the goal if so. These goals are too rare for every campaign to reach. Each has a
  // test in simulation/sim/regressions_test.cpp that aims at it.
  bool reaches(const char* goal, bool is_reached) {
    if (is_reached) {
      ++rare_goals_[goal];
    }
    return is_reached;
  }

  [[nodiscard]] const CheckCounts& counts() const { return counts_; }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& rare_goals() const { return rare_goals_; }

 private:
  CheckCounts counts_;
  std::map<std::string, std::uint64_t> rare_goals_;
};

}  // namespace quorate::sim
