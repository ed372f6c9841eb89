#pragma once

// The cells of a decision table. Each column is an enum of at most 32 values, and a cell is `any`, `a` or `a | b`.

#include <cstdint>
#include <type_traits>
#include <utility>

namespace quorate::decision_table {

struct Any {};
inline constexpr Any any;

// A cell of the table: the values of one column that it matches.
template <class Column>
struct Cell {
  constexpr Cell(Any /*any*/) : bits(UINT32_MAX) {}
  constexpr Cell(Column value) : bits(1U << std::to_underlying(value)) {}
  [[nodiscard]] constexpr bool has(Column value) const { return (bits & Cell(value).bits) != 0; }
  friend constexpr Cell operator|(Cell one, Cell other) {
    one.bits |= other.bits;
    return one;
  }

  std::uint32_t bits;
};

template <class Column>
  requires std::is_enum_v<Column>
constexpr Cell<Column> operator|(Column one, Column other) {
  return Cell<Column>(one) | other;
}

}  // namespace quorate::decision_table
