#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::reports {

// Prints sentences and tables in lines that are no wider than a terminal. Control characters are shown as text.
class Screen {
 public:
  // How to handle text that is too wide.
  enum class Overflow : std::uint8_t { wrapped, shortened };

  // Uses the size of the terminal on standard output, or 80 columns and 24 lines if there is none.
  explicit Screen(Overflow overflow);

  [[nodiscard]] std::size_t lines() const { return lines_; }
  void print(std::string_view text) const { print_after("", text); }
  // The last column gets the width that the others leave. An empty cell is shown as a dash.
  void print_table(std::vector<std::vector<std::string>> rows) const;

 private:
  void print_after(std::string start, std::string_view text) const;

  Overflow overflow_;
  std::size_t columns_ = 80;
  std::size_t lines_ = 24;
};

}  // namespace quorate::cli::reports
