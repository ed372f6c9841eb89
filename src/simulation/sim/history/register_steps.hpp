#pragma once

// The common parts of the searches for a valid order of a history. Each operation becomes a Step, and a search "places"
// steps one by one at the end of the order. Demand counts the values that the unplaced steps need, SeenConfigurations
// remembers dead ends (Lowe's memoisation, I-503), and OrderSearch does the backtracking.

#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/work_budget.hpp"

namespace quorate::sim {

// A search gives up when it exceeds a limit. It may use up to twice the memory limit, because buffers grow by doubling.
struct SearchLimits {
  // How often the search may place an operation, counting placements that it later undoes.
  std::uint64_t steps = 20'000'000;
  // The memory limit for memoised search states. No other data of the search can grow fast.
  std::size_t seen_bytes = std::size_t{256} << 20U;
  WorkBudget* work = nullptr;  // Shared by all searches of a check. Null means no limit.
};

// Identifies a pair of a register and a value. The id of a register's initial value is that register's index.
enum class ValueId : std::uint32_t {};
inline constexpr ValueId no_value{0xFFFF'FFFF};

// One operation, expressed as a condition and an assignment. A step that assigns nothing can be placed as soon as its
// condition holds, because it does not affect other steps.
struct Step {
  History::Position position = 0;
  std::uint32_t place = 0;     // The index of the register that the step accesses, counted from 0.
  ValueId needs = no_value;    // The value that the register must hold.
  ValueId refuses = no_value;  // The value that the register must not hold.
  ValueId sets = no_value;     // The register's new value, or `no_value` if it is unchanged.
  bool is_optional = false;    // The operation's outcome is unknown, so the order may omit this step.

  [[nodiscard]] bool fits(ValueId state) const {
    return (needs == no_value || needs == state) && (refuses == no_value || refuses != state);
  }
  [[nodiscard]] bool sets_nothing() const { return sets == no_value; }
};

struct Steps {
  std::vector<Step> list;  // In the order of `positions`, without failed or irrelevant operations.
  std::uint32_t places = 0;
  std::uint32_t values = 0;
};
// `positions` are distinct indexes into `history`.
Steps make_steps(std::span<const Operation> history, std::span<const History::Position> positions);

// Counts, for each value, the unplaced steps that require it, forbid it or write it. The search prunes by these counts.
class Demand {
 public:
  explicit Demand(const Steps& steps);

  void add(const Step& step) { count(step, 1); }
  void remove(const Step& step) { count(step, -1); }

  // Returns true if `step` can never be placed. That is the case if the value it needs is neither in the register now
  // (`state`) nor written by any unplaced step.
  [[nodiscard]] bool is_lost(const Step& step, ValueId state) const {
    return step.needs != no_value && step.needs != state && counts(step.needs).setters == 0;
  }
  // Returns true if `step` would overwrite the register's value (`state`) too early: a mandatory step still needs that
  // value, and no unplaced step writes it again.
  [[nodiscard]] bool would_strand(const Step& step, ValueId state) const;
  // Returns whether any unplaced step could observe the effect of `step`.
  [[nodiscard]] bool is_wanted(const Step& step) const { return is_asked_for(step.place, step.sets); }
  // Returns whether it matters to any unplaced step that register `place` holds `value`.
  [[nodiscard]] bool is_asked_for(std::uint32_t place, ValueId value) const {
    return counts(value).needs > 0 || refusals_[place] > 0;
  }
  // Returns true if it is safe to place `step` at once, because no step depends on the old value or the new one.
  [[nodiscard]] bool is_free(const Step& step, ValueId state) const {
    return step.needs == no_value && !is_wanted(step) && counts(state).needs == 0;
  }

 private:
  struct Counts {
    std::int32_t needs = 0;       // The steps that need this value, including optional ones.
    std::int32_t must_needs = 0;  // The mandatory steps that need it.
    std::int32_t setters = 0;     // The steps that set it, including optional ones.
  };
  [[nodiscard]] const Counts& counts(ValueId value) const { return counts_[std::to_underlying(value)]; }
  void count(const Step& step, std::int32_t change);

  std::vector<Counts> counts_;  // Indexed by ValueId.
  std::vector<std::int32_t> refusals_;
};

// A hash set of search states ("configurations"). Each is an array of 32-bit words, and is compared in full.
class SeenConfigurations {
 public:
  SeenConfigurations();
  // Returns false if the configuration was already in the set.
  bool insert(std::span<const std::uint32_t> configuration);
  [[nodiscard]] std::size_t bytes() const { return (words_.capacity() + slots_.capacity()) * sizeof(std::uint32_t); }

 private:
  static constexpr std::uint32_t no_row = 0xFFFF'FFFF;
  static std::size_t hash(std::span<const std::uint32_t> configuration);
  [[nodiscard]] std::span<const std::uint32_t> row(std::uint32_t start) const;
  [[nodiscard]] bool is_at(std::uint32_t start, std::span<const std::uint32_t> configuration) const;
  void grow();

  std::vector<std::uint32_t> words_;  // All configurations back to back, each preceded by its length.
  // The hash table. A slot holds an offset into `words_` plus one, or 0 if it is free. The number of slots is a power
  // of two, and at most half of them are in use.
  std::vector<std::uint32_t> slots_;
  std::size_t rows_ = 0;
};

// A depth-first search for an order in which every step's condition holds. A subclass decides which steps its
// consistency model allows next, and identifies each by a number called a "choice".
class OrderSearch {
 public:
  virtual ~OrderSearch() = default;

  Verdict run(const SearchLimits& limits);
  [[nodiscard]] std::uint64_t steps() const { return step_count_; }
  [[nodiscard]] std::size_t seen_bytes() const { return seen_.bytes(); }

 protected:
  OrderSearch(std::span<const Operation> history, std::span<const History::Position> positions);
  void place(std::uint32_t choice);

  Steps steps_;
  Demand demand_;
  std::vector<ValueId> state_;  // The current value of each register.
  // The candidate choices of all elements of `frames_`, concatenated in the same order.
  std::vector<std::uint32_t> candidates_;

 private:
  // The record for undoing a placed step.
  struct Placed {
    std::uint32_t choice = 0;
    std::uint32_t step = 0;
    ValueId before{};
  };
  // One level of the search's stack, with the choices that remain to be tried there.
  struct Frame {
    std::size_t placed = 0;      // The length of `placed_` when this frame was opened.
    std::size_t candidate = 0;   // The index in `candidates_` of the next choice to try.
    std::size_t candidates = 0;  // The end of this frame's choices in `candidates_`.
  };

  // take() marks the step selected by `choice` as placed, and returns its index. put_back() undoes the latest take().
  virtual std::uint32_t take(std::uint32_t choice) = 0;
  virtual void put_back(std::uint32_t choice) = 0;
  // Places all read-only steps whose condition holds now. Returns true if no mandatory step remains unplaced.
  virtual bool settle() = 0;
  // Appends the possible next choices to `candidates_`, in the order in which they should be tried.
  virtual void list_candidates() = 0;
  // Appends an encoding of the current search state to `words`, for memoisation. Two states may have the same encoding
  // only if the order can be continued from both in the same ways.
  virtual void write_configuration(std::vector<std::uint32_t>& words) const = 0;
  // Returns the cost, in WorkBudget units, of a round that has placed `placed` steps and listed `listed` candidates.
  [[nodiscard]] virtual std::uint64_t work_of(std::size_t placed, std::size_t listed) const = 0;

  void open_frame();
  void take_back(std::size_t placed);

  std::vector<Placed> placed_;
  std::vector<Frame> frames_;
  SeenConfigurations seen_;
  std::uint64_t step_count_ = 0;
};

}  // namespace quorate::sim
