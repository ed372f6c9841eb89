#include "simulation/sim/history/history_core.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace quorate::sim {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;
using Position = History::Position;
using Group = std::vector<Position>;

bool is_refusal(const Operation& operation) {
  return operation.kind == Kind::compare_and_set && operation.outcome == Outcome::done && operation.result == 0;
}

class CoreSearch {
 public:
  CoreSearch(std::span<const Operation> operations, std::vector<Position> positions, const IsBroken& is_broken,
             WorkBudget* work)
      : operations_(operations), positions_(std::move(positions)), is_broken_(is_broken), work_(work) {}

  // A removal must not create a new inconsistency. Removing a read is always safe. Removing all writes and reads of one
  // value is safe for the other reads, but not for a refused compare-and-set, which may have been refused because of
  // that value. So values are removed only if the history stays inconsistent without any refused compare-and-set.
  std::vector<Position> find() {
    std::vector<Position> without_refusals;
    std::ranges::copy_if(positions_, std::back_inserter(without_refusals),
                         [this](Position position) { return !is_refusal(operations_[position]); });
    if (is_broken_(without_refusals)) {
      positions_ = std::move(without_refusals);
      leave_out(values());
    } else {
      leave_out(singles(is_refusal));
    }
    leave_out(singles([](const Operation& operation) { return operation.kind == Kind::read; }));
    return std::move(positions_);
  }

 private:
  [[nodiscard]] std::vector<Group> values() const {
    using Value = std::pair<KeyId, std::int64_t>;
    std::map<Value, Group> by_value;
    std::set<Value> tied;
    for (const Position position : positions_) {
      const Operation& operation = operations_[position];
      const bool is_read = operation.kind == Kind::read;
      by_value[{operation.key, is_read ? operation.result : operation.value}].push_back(position);
      if (operation.kind == Kind::compare_and_set) {
        tied.emplace(operation.key, operation.expected);
        tied.emplace(operation.key, operation.value);
      }
    }
    std::vector<Group> groups;
    for (auto& [value, group] : by_value) {
      if (!tied.contains(value)) {
        groups.push_back(std::move(group));
      }
    }
    return groups;
  }

  template <class Choice>
  [[nodiscard]] std::vector<Group> singles(const Choice& is_chosen) const {
    std::vector<Group> groups;
    for (const Position position : positions_) {
      if (is_chosen(operations_[position])) {
        groups.push_back({position});
      }
    }
    return groups;
  }

  // Removes as many groups as possible. It tries all of them at once, then halves, then quarters, and so on.
  void leave_out(std::vector<Group> groups) {
    for (std::size_t run = groups.size(); run > 0; run /= 2) {
      for (std::size_t start = 0; start < groups.size();) {
        // Charge the budget for setting up the search below, which sorts the operations several times.
        if (!spend(work_, 4 * sorting_work * positions_.size())) {
          return;
        }
        const std::size_t end = std::min(start + run, groups.size());
        std::set<Position> gone;
        for (std::size_t group = start; group < end; ++group) {
          gone.insert(groups[group].begin(), groups[group].end());
        }
        std::vector<Position> rest;
        std::ranges::copy_if(positions_, std::back_inserter(rest),
                             [&gone](Position position) { return !gone.contains(position); });
        if (!is_broken_(rest)) {
          start = end;
          continue;
        }
        positions_ = std::move(rest);
        groups.erase(groups.begin() + static_cast<std::ptrdiff_t>(start),
                     groups.begin() + static_cast<std::ptrdiff_t>(end));
      }
    }
  }

  std::span<const Operation> operations_;
  std::vector<Position> positions_;
  const IsBroken& is_broken_;
  WorkBudget* work_;
};

}  // namespace

std::vector<Position> find_core(std::span<const Operation> operations, std::vector<Position> positions,
                                const IsBroken& is_broken, WorkBudget* work) {
  return CoreSearch(operations, std::move(positions), is_broken, work).find();
}

}  // namespace quorate::sim
