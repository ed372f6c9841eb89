#pragma once

// The search for an order of all registers' operations that keeps each client's program: see sequential.hpp.

#include "sim/history/register_steps.hpp"

namespace quorate::sim {

// A choice is the number of a program, for its next step. The optional steps have their numbers behind the programs'.
class ProgramSearch final : public OrderSearch {
 public:
  ProgramSearch(std::span<const Operation> history, std::span<const History::Position> positions);

 private:
  struct Program {
    std::vector<std::uint32_t> steps;  // What must be placed, in the client's order.
    std::size_t next = 0;
  };
  // A step that may be left out, and what must be placed before it: so much of its client's program.
  struct Optional {
    std::uint32_t step = 0;
    std::uint32_t program = 0;
    std::size_t after = 0;
    bool is_placed = false;
  };
  // A value that a client waits for.
  struct Awaited {
    ValueId value{};
    std::int64_t since = 0;  // The time of that client's answer.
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

  std::vector<std::int64_t> answered_;  // Of a step: when, as a hint of the order to try.
  std::vector<Program> programs_;
  std::vector<Optional> optional_;
  std::size_t remaining_ = 0;  // Steps that must still be placed.
  std::vector<Awaited> awaited_;
};

}  // namespace quorate::sim
