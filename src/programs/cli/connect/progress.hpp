#pragma once

#include <cstdint>
#include <string_view>
#include <thread>

namespace quorate::cli {

// Shows the command's progress on one line of standard error for the lifetime of this object. The line appears only on
// a terminal, and only after a second without other output. At most one instance may exist at a time.
class ProgressLine {
 public:
  explicit ProgressLine(std::string_view command);
  ~ProgressLine();  // Erases the line.
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

 private:
  std::jthread painter_;
};

// Any thread may call these, whether or not there is a ProgressLine.

// Begins a step such as "deleting", and resets its count of `unit` to 0. A `total` of 0 means unknown.
void progress_step(std::string_view step, std::string_view unit = {}, std::uint64_t total = 0);
void progress_add(std::uint64_t count = 1);
// Erases the line for a second. Call it before writing to the terminal.
void progress_hide();

}  // namespace quorate::cli
