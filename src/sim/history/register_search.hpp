#pragma once

// The search for an order of one register's operations that keeps their real time: see linearizability.hpp.

#include "sim/history/register_steps.hpp"

namespace quorate::sim {

// A choice is the index of a step.
class RegisterSearch final : public OrderSearch {
 public:
  // `positions`: operations of one key, in the order of their calls.
  RegisterSearch(std::span<const Operation> history, std::span<const History::Position> positions);

 private:
  using Node = std::uint32_t;  // A call or an answer in the list of what is not placed yet; 0 is its end.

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
  std::vector<std::uint32_t> owner_;  // Of a node: its step.
  std::vector<Node> call_;            // Of a step. An optional step is not in the list; it has the place behind which
  std::vector<Node> answer_;          // it may be placed, and no answer.
  std::vector<std::uint32_t> optional_;  // Optional steps, by call.
  std::vector<bool> is_placed_;          // Of optional steps.
  Node first_answer_ = 0;                // Of those that are not placed.
  std::vector<std::uint32_t> open_;      // Called before `first_answer_`, not placed.
};

}  // namespace quorate::sim
