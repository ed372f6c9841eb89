#pragma once

// The terminal interface of `quorate up`: scrolling messages, a redrawn table below them, and single-key input.

#include <optional>
#include <string>
#include <termios.h>

#include "support/base/generic/immovable.hpp"

namespace quorate::cli::up {

// Writes to standard output. The table is shown only if that is a terminal and this process is in the foreground.
class Screen {
 public:
  explicit Screen(bool is_silent);

  [[nodiscard]] bool has_table() const { return has_table_; }
  void say(const std::string& lines);  // Prints above the table. Each line must end in a newline.
  void show(const std::string& table);

 private:
  void erase_table();

  bool has_table_;
  bool is_silent_;
  std::string table_;  // The table that is on the screen.
  std::size_t lines_ = 0;
};

// Reads standard input key by key and without echo. The destructor restores the terminal.
class Keyboard : private Immovable {
 public:
  explicit Keyboard(bool is_wanted);
  ~Keyboard();

  // Whether standard input is a terminal with this process in the foreground.
  [[nodiscard]] bool is_there() const { return former_.has_value(); }
  // Returns the keys that were pressed, or nothing if the terminal was closed.
  std::optional<std::string> read();

 private:
  std::optional<termios> former_;
};

}  // namespace quorate::cli::up
