#pragma once

// Searches for an order of one register's operations that respects real time. See linearizability.hpp.

#include "simulation/sim/history/register_steps.hpp"

namespace quorate::sim {

// In this subclass, the number that OrderSearch calls a choice is simply an index into steps_.list.
class RegisterSearch final : public OrderSearch {
 public:
  // `positions` must be the operations on one key, in the order of their calls.
  RegisterSearch(std::span<const Operation> history, std::span<const History::Position> positions);

 private:
  using Node = std::uint32_t;  // A call or an answer in the linked list of unplaced steps. Node 0 is the sentinel.

  std::uint32_t take(std::uint32_t step) override;
  void put_back(std::uint32_t step) override;
  bool settle() override;
  void list_candidates() override;
  void write_configuration(std::vector<std::uint32_t>& words) const override;
  [[nodiscard]] std::uint64_t work_of(std::size_t placed, std::size_t listed) const override;

  void link_events(std::span<const Operation> history);
  [[nodiscard]] ValueId state() const { return state_.front(); }
  template <class Visit>
  void for_each_open_optional(Visit visit) const;

  std::vector<Node> next_;
  std::vector<Node> previous_;
  std::vector<std::uint32_t> owner_;  // For each node, the index of the step that it belongs to.
  // For each step, the node of its call. An optional step has no node of its own, so its element is the last node
  // before its call.
  std::vector<Node> call_;
  std::vector<Node> answer_;             // Each step's answer node. An optional step has none.
  std::vector<std::uint32_t> optional_;  // The optional steps, in the order of their calls.
  std::vector<bool> is_placed_;          // For each step, whether it is placed. Only kept for optional steps.
  Node first_answer_ = 0;                // The earliest answer of an unplaced step.
  std::vector<std::uint32_t> open_;      // The unplaced steps that were called before `first_answer_`.
};

}  // namespace quorate::sim
