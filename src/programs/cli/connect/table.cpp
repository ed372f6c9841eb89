#include "programs/cli/connect/table.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::cli {

std::vector<std::string> table_lines(const std::vector<std::vector<std::string>>& rows, const TableStyle& style) {
  std::vector<std::size_t> widths;
  for (const std::vector<std::string>& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t column = 0; column < row.size(); ++column) {
      widths[column] = std::max(widths[column], std::min(row[column].size(), style.width_max));
    }
  }
  std::vector<std::string> lines;
  for (const std::vector<std::string>& row : rows) {
    std::string& line = lines.emplace_back();
    for (std::size_t column = 0; column + 1 < row.size(); ++column) {
      line += fmt::format(fmt::runtime(style.is_right_aligned ? "{:>{}}" : "{:<{}}"), row[column], widths[column]);
      line.append(style.gap, ' ');
    }
    line += row.empty() ? "" : row.back();
  }
  return lines;
}

}  // namespace quorate::cli
