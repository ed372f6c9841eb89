#pragma once

// Searches for an order of all operations that preserves each client's program order. See sequential.hpp.

#include "simulation/sim/history/register_steps.hpp"

namespace quorate::sim {

// The numbers that OrderSearch calls choices are named `who` here. A number below programs_.size() selects the next
// step of that client. Higher numbers select an element of `optional_`.
class ProgramSearch final : public OrderSearch {
 public:
  ProgramSearch(std::span<const Operation> history, std::span<const History::Position> positions);

 private:
  struct Program {
    std::vector<std::uint32_t> steps;  // The client's mandatory steps, in program order.
    std::size_t next = 0;
  };
  // A step that may be omitted. It can only be placed after the first `after` steps of its client's program.
  struct Optional {
    std::uint32_t step = 0;
    std::uint32_t program = 0;
    std::size_t after = 0;
    bool is_placed = false;
  };
  // A value that some client's next step must find in a register, while the register still holds another value.
  struct Awaited {
    ValueId value{};
    std::int64_t since = 0;  // When that step was answered.
  };

  std::uint32_t take(std::uint32_t who) override;
  void put_back(std::uint32_t who) override;
  bool settle() override;
  void list_candidates() override;
  void write_configuration(std::vector<std::uint32_t>& words) const override;
  [[nodiscard]] std::uint64_t work_of(std::size_t placed, std::size_t listed) const override;

  [[nodiscard]] bool is_optional(std::uint32_t who) const { return who >= programs_.size(); }
  [[nodiscard]] std::uint32_t index_of(std::uint32_t who) const;
  [[nodiscard]] const Step& step_of(std::uint32_t who) const { return steps_.list[index_of(who)]; }
  [[nodiscard]] bool has_step(std::uint32_t who) const;
  bool offer_steps();
  [[nodiscard]] std::int64_t due_time(std::uint32_t who) const;

  std::vector<std::int64_t> answered_;  // Each step's answer time, a hint for the order in which to try steps.
  std::vector<Program> programs_;
  std::vector<Optional> optional_;
  std::size_t remaining_ = 0;  // Steps that must still be placed.
  std::vector<Awaited> awaited_;
};

}  // namespace quorate::sim
