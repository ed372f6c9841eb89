#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <string>

#include "base/ensure.hpp"
#include "sim/checkers/excuses.hpp"

namespace quorate::sim {

// How often each rule was checked and excused in a run or a campaign, in the order of the tables in excuses.hpp.
struct CheckCounts {
  std::array<std::uint64_t, rule_table.size()> checked{};
  std::array<std::uint64_t, rule_table.size()> excused{};
  std::array<std::uint64_t, excuse_table.size()> uses{};

  void add(const CheckCounts& other);
  // Returns the text that a campaign prints. It names every rule, and with `is_verbose` also the unused excuses.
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
// The compiler turns the names into indexes, so a call costs an increment.
class CheckCounter {
 public:
  // Returns whether the rule is enforced. It counts either a check, or the first excuse that applies.
  template <std::same_as<Exemption>... Exemptions>
  bool checks(RuleId rule, Exemptions... exemptions) {
    if ((excuses(rule, exemptions) || ...)) {
      return false;
    }
    ++counts_.checked[rule.index()];
    return true;
  }

  // Returns whether the excuse applies. Use it where the check itself is made, and counted, in another place.
  bool excuses(RuleId rule, Exemption exemption) {
    ensure(exemption.excuse.covers(rule), "the table of excuses lists this rule for this excuse");
    if (exemption.applies) {
      ++counts_.excused[rule.index()];
    }
    return spares(exemption.excuse, exemption.applies);
  }

  // Returns `applies`. Use it where a fault is withheld, which concerns no particular rule.
  bool spares(ExcuseId excuse, bool applies) {
    if (applies) {
      ++counts_.uses[excuse.index()];
    }
    return applies;
  }

  [[nodiscard]] const CheckCounts& counts() const { return counts_; }

 private:
  CheckCounts counts_;
};

}  // namespace quorate::sim
