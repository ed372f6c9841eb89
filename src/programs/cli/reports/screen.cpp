#include "programs/cli/reports/screen.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/table.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::reports {
namespace {

constexpr std::string_view left_out_mark = "...";
constexpr std::size_t cell_columns_min = 8;

// Moves `at` back to the start of a UTF-8 character. This file measures widths in bytes, which is safe because no
// character takes more columns than bytes.
std::size_t character_start(std::string_view text, std::size_t at) {
  while (at > 0 && at < text.size() && (static_cast<unsigned char>(text[at]) & 0xC0U) == 0x80U) {
    --at;
  }
  return at;
}

// Shortens "name (details)" to `width`. The details are cut first. A name that is still too long loses its middle,
// because both ends help to identify it.
std::string shortened_to(std::string_view text, std::size_t width) {
  if (text.size() <= width) {
    return std::string(text);
  }
  const std::size_t room = width - left_out_mark.size();
  const std::string_view name = text.substr(0, text.find(" ("));
  if (name.size() <= room || name.contains(' ')) {
    return fmt::format("{}{}", text.substr(0, character_start(text, room)), left_out_mark);
  }
  if (name.size() <= width) {
    return std::string(name);
  }
  const std::size_t tail = character_start(name, name.size() - (room / 2));
  const std::size_t head = character_start(name, room - std::min(room, name.size() - tail));
  return fmt::format("{}{}{}", name.substr(0, head), left_out_mark, name.substr(tail));
}

}  // namespace

Screen::Screen(Overflow overflow) : overflow_(overflow) {
  if (winsize size{}; ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0) {
    columns_ = std::max<std::size_t>(size.ws_col, 2 * cell_columns_min);
    lines_ = size.ws_row;
  }
}

// Prints `start` followed by `text`. Wrapping splits a word only if it is wider than the terminal, so that names can be
// copied and searched for.
void Screen::print_after(std::string start, std::string_view text) const {
  const std::string escaped = escape_controls(for_stdout(text));
  const std::size_t indent = std::min(start.size(), columns_ - cell_columns_min);
  if (overflow_ == Overflow::shortened) {
    print_line(start + shortened_to(escaped, columns_ - indent));
    return;
  }
  std::string line = std::move(start);
  std::string_view gap;
  for (std::string_view rest = escaped; !rest.empty(); gap = " ") {
    std::string_view word = take_field(rest, ' ');
    while (line.size() + gap.size() + word.size() > columns_) {
      if (!line.empty()) {
        print_line(line.substr(0, line.find_last_not_of(' ') + 1));
      }
      const std::size_t fitting = character_start(word, std::min(word.size(), columns_));
      gap = "";
      line = fitting == word.size() ? std::string(std::min(indent, columns_ - fitting), ' ')
                                    : std::string(word.substr(0, fitting));
      word.remove_prefix(fitting == word.size() ? 0 : fitting);
    }
    line.append(gap).append(word);
  }
  print_line(line);
}

void Screen::print_table(std::vector<std::vector<std::string>> rows) const {
  const std::size_t width_max = std::max(columns_ / 4, cell_columns_min);
  std::vector<std::string> last_cells;
  for (std::vector<std::string>& row : rows) {
    last_cells.push_back(row.back().empty() ? "-" : row.back());
    for (std::string& cell : row) {
      cell = cell.empty() ? "-" : shortened_to(escape_controls(for_stdout(cell)), width_max);
    }
    row.back() = " ";  // The last column stands further apart.
  }
  const std::vector<std::string> starts = table_lines(rows, {.gap = 1, .is_right_aligned = true});
  for (std::size_t row = 0; row < rows.size(); ++row) {
    print_after(starts[row], last_cells[row]);
  }
}

}  // namespace quorate::cli::reports
