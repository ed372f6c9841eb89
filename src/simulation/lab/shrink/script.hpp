#pragma once

// A scenario in the form that the shrinker edits, and the edits. An edit only proposes a script. It need not preserve
// the run or even be valid, because every proposal is played before it is accepted (trials.hpp).

#include <cstddef>
#include <string>
#include <vector>

#include "simulation/lab/framework/recorder.hpp"
#include "simulation/lab/framework/scenario.hpp"

namespace quorate::lab::shrinking {

// A line of a scenario, with the time that passes before it.
struct Move {
  Time wait = 0;
  Words words;

  bool operator==(const Move&) const = default;
};

struct Script {
  Setup setup;
  std::vector<Move> moves;
  Time tail = 0;  // The time that passes after the last move.
};

// Leaves out the narration and the expectations, which do not affect the run.
[[nodiscard]] Script to_script(const Scenario& scenario);
[[nodiscard]] Scenario to_scenario(const Script& script);

// Removes up to `count` moves. The later moves keep their times.
[[nodiscard]] Script without_moves(Script script, std::size_t first, std::size_t count);
// Removes up to `count` moves and the time that follows each, so the later moves happen earlier.
[[nodiscard]] Script without_period(Script script, std::size_t first, std::size_t count);
// Removes every move with this command. The other moves keep their times.
[[nodiscard]] Script without_command(Script script, const std::string& name);
// Removes a server and the moves that concern only it, and renumbers the nodes after it.
[[nodiscard]] Script without_server(Script script, Id server);
// Replaces each node's number in the command's arguments with names[number - 1]. An empty name removes the node from
// its list. Returns no words if that empties a list.
[[nodiscard]] Words with_names(Words words, const Words& names);
// Rewrites a run that issued `commands` and ended at `end`, so that the commands named in `sources` are replaced by
// those that they caused. These happen earlier by `lead`. All waits become fixed durations.
[[nodiscard]] Script spelled_out(const Setup& setup, std::vector<IssuedCommand> commands, Time end,
                                 const Words& sources, Time lead);

[[nodiscard]] int significant_digits(Time time);
// These round to the given number of significant digits.
[[nodiscard]] Time round_down(Time time, int digits);
[[nodiscard]] Time round_up(Time time, int digits);

}  // namespace quorate::lab::shrinking
