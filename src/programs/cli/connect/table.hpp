#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace quorate::cli {

struct TableStyle {
  std::size_t gap = 2;                        // The spaces between two columns.
  std::size_t width_max = std::string::npos;  // A longer cell overflows without widening its column.
  bool is_right_aligned = false;
};

// Returns one line for each row, with the cells in columns. The last cell of a row is not padded.
[[nodiscard]] std::vector<std::string> table_lines(const std::vector<std::vector<std::string>>& rows,
                                                   const TableStyle& style = {});

}  // namespace quorate::cli
