#pragma once

// A scenario file (docs/lab/README.md): a header that sets up the run, then commands.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/lab/framework/protocol.hpp"

namespace quorate::lab {

inline constexpr std::size_t scenario_bytes_max = 1U << 20;

struct Scenario {
  struct Line {
    std::size_t number = 0;  // The line number, counted from 1. It is 0 for a generated line.
    Words words;             // Not empty.
  };

  std::string title;     // The first line, if that is a comment.
  std::string protocol;  // Empty if the file names none.
  Setup setup;
  std::vector<Line> lines;

  // Appends a command.
  void add(std::string_view command) { lines.push_back(Line{.number = 0, .words = split_words(command)}); }
};

// Whether the line lets time pass: `run`, `step` or `settle`.
[[nodiscard]] bool is_wait(const Words& words);
// Reads the header and splits the commands into words; Session::open() checks them. Errors begin with "line N: ".
[[nodiscard]] Result<Scenario> parse_scenario(std::string_view text);
// The text that parse_scenario() reads back.
[[nodiscard]] std::string format_scenario(const Scenario& scenario);
// A run without a scenario file: the workload under random faults, then recovery and the liveness check.
[[nodiscard]] Scenario random_scenario(const RandomRun& run);

}  // namespace quorate::lab
