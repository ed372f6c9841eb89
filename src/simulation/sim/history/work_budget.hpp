#pragma once

#include <algorithm>
#include <cstdint>

namespace quorate::sim {

// Limits the time of a whole check, for histories that come from users. A step limit is not enough, because each step
// examines all calls in flight, and explaining a verdict takes many more searches. One unit is one access to an
// operation or a register, a few nanoseconds. Counting units instead of time keeps the verdict independent of the
// machine.
class WorkBudget {
 public:
  explicit WorkBudget(std::uint64_t units) : left_(units) {}

  // Returns false if the budget is used up.
  bool take(std::uint64_t units) {
    left_ -= std::min(units, left_);
    return left_ > 0;
  }

 private:
  std::uint64_t left_;
};

// Like WorkBudget::take(), but a null budget is unlimited.
inline bool spend(WorkBudget* budget, std::uint64_t units) {
  return budget == nullptr || budget->take(units);
}

// The cost, in units, of sorting one operation or looking up one configuration.
inline constexpr std::uint64_t sorting_work = 16;

}  // namespace quorate::sim
