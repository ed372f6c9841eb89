#include "simulation/sim/history/proposed_order.hpp"

#include <algorithm>
#include <limits>
#include <map>
#include <utility>
#include <vector>

namespace quorate::sim {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;
using Place = History::Position;

// Applies the operation to the register's `value`. Returns false if its client got a different result.
bool act(const Operation& operation, std::int64_t& value) {
  const bool is_told = operation.outcome == Outcome::done;
  if (operation.kind == Kind::read) {
    return !is_told || operation.result == value;
  }
  const bool takes_effect = operation.kind == Kind::write || operation.expected == value;
  if (is_told && operation.kind == Kind::compare_and_set && (operation.result == 1) != takes_effect) {
    return false;
  }
  value = takes_effect ? operation.value : value;
  return true;
}

// Returns whether the order has every completed operation, no duplicate and no failed operation.
bool is_whole(std::span<const Operation> operations, std::span<const Place> order) {
  std::vector<bool> is_placed(operations.size());
  for (const Place position : order) {
    if (is_placed[position] || operations[position].outcome == Outcome::failed) {
      return false;
    }
    is_placed[position] = true;
  }
  for (Place position = 0; position < operations.size(); ++position) {
    if (operations[position].outcome == Outcome::done && !is_placed[position]) {
      return false;
    }
  }
  return true;
}

bool keeps_real_time(std::span<const Operation> operations, std::span<const Place> order) {
  std::int64_t latest_call = std::numeric_limits<std::int64_t>::min();
  return std::ranges::all_of(order, [&](Place position) {
    latest_call = std::max(latest_call, operations[position].invoked);
    return operations[position].returned >= latest_call;
  });
}

bool keeps_programs(std::span<const Operation> operations, std::span<const Place> order) {
  std::map<ClientId, std::pair<std::int64_t, Place>> newest;
  return std::ranges::all_of(order, [&](Place position) {
    const std::pair call(operations[position].invoked, position);
    const auto [known, is_first] = newest.emplace(operations[position].client, call);
    return is_first || std::exchange(known->second, call) < call;
  });
}

}  // namespace

bool explains(const History& history, std::span<const Place> order, OrderLaw law) {
  const std::span operations = history.operations();
  if (!is_whole(operations, order)) {
    return false;
  }
  if (!(law == OrderLaw::linearizable ? keeps_real_time(operations, order) : keeps_programs(operations, order))) {
    return false;
  }
  std::vector<std::int64_t> registers(history.keys(), initial_value);
  return std::ranges::all_of(order, [&](Place position) {
    return act(operations[position], registers[std::to_underlying(operations[position].key)]);
  });
}

}  // namespace quorate::sim
