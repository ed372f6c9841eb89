#include "simulation/lab/shrink/trials.hpp"

#include <algorithm>
#include <utility>

#include "simulation/lab/framework/session.hpp"
#include "simulation/lab/framework/unchecked.hpp"

namespace quorate::lab::shrinking {
namespace {

constexpr std::uint64_t start_steps = 20;  // Starting a run takes about as long as this many steps.

bool checks_liveness(const Script& script) {
  return script.tail == 0 && !script.moves.empty() && script.moves.back().words[0] == "check-liveness";
}

// The time from the last fault, repair or request to the end of the run.
Time quiet_period(const Outcome& outcome) {
  Time last = 0;
  for (const IssuedCommand& command : outcome.commands) {
    if (command.words[0] != "check-liveness") {
      last = std::max(last, command.time);
    }
  }
  return outcome.end - last;
}

bool are_timers_off(const std::vector<IssuedCommand>& commands) {
  bool are_off = false;
  for (const IssuedCommand& command : commands) {
    if (command.words[0] == "timers") {
      are_off = command.words[1] == "off";
    }
  }
  return are_off;
}

// Removes the moves after the last command that has run.
void end_at_violation(Outcome& outcome, bool is_caused_by_line) {
  std::vector<Move>& moves = outcome.script.moves;
  auto next = moves.begin();
  Time last = 0;
  for (const IssuedCommand& command : outcome.commands) {
    if (command.source.empty()) {
      next = std::ranges::find_if_not(next, moves.end(), is_wait, &Move::words) + 1;
      last = command.time;
    }
  }
  moves.erase(next, moves.end());
  const Time tail = std::min(round_up(std::max(outcome.end - last, ms(1)), 1), time_max - last);
  outcome.script.tail = is_caused_by_line ? 0 : tail;
}

}  // namespace

std::uint64_t count_commands(const Outcome& outcome) {
  // A command that causes others, such as `workload`, is counted through those.
  Words ignored = {"check-liveness"};
  for (const IssuedCommand& command : outcome.commands) {
    const bool is_repair = command.source == "crash" || command.source == "pause";
    if (!is_repair && std::ranges::count(ignored, command.source) == 0) {
      ignored.push_back(command.source);
    }
  }
  const auto counts = [&ignored](const IssuedCommand& one) { return std::ranges::count(ignored, one.words[0]) == 0; };
  return static_cast<std::uint64_t>(std::ranges::count_if(outcome.commands, counts));
}

Trials::Trials(const Protocol& protocol, const Script& original) : protocol_(protocol) {
  best_ = play(original, Session::steps_max);
  original_steps_ = best_.steps;
  quiet_min_ = std::min(quiet_period(best_), protocol.random_run.quiet);
  cost_ = cost_of(best_);
  if (!best_.invariant.empty() && !original.setup.variant.empty()) {
    const Outcome correct = play_correct_protocol(best_);
    needs_variant_ = correct.invariant.empty();
    cost_.flaws += correct.is_cut_short ? 1 : 0;
  }
  work_ = 0;
}

bool Trials::offer(Script script) {
  return !is_exhausted() && consider(std::move(script), false);
}

void Trials::reword(Script script) {
  consider(std::move(script), true);
}

bool Trials::consider(Script script, bool accepts_equal) {
  const bool is_liveness = checks_liveness(best_.script);
  if (is_liveness && !checks_liveness(script)) {
    return false;
  }
  if (!is_liveness) {
    script.tail += protocol_.random_run.fault_interval;  // The edit may have postponed the violation.
  } else if (best_.script.moves.back().wait >= quiet_min_) {
    script.moves.back().wait = std::max(script.moves.back().wait, quiet_min_);
  }
  // A script with fewer commands may take more steps, for example because a node is no longer down.
  Outcome outcome = play(std::move(script), best_.steps * 3 / 2 + 50);
  if (outcome.invariant != best_.invariant) {
    return false;
  }
  if (outcome.invariant == protocol_.liveness &&
      (quiet_period(outcome) < quiet_min_ || (outcome.has_faults && !best_.has_faults))) {
    return false;
  }
  Cost cost = cost_of(outcome);
  const auto is_cheaper = [&] { return accepts_equal ? cost <= cost_ : cost < cost_; };
  if (needs_variant_ && is_cheaper()) {
    const Outcome correct = play_correct_protocol(outcome);
    if (!correct.invariant.empty()) {
      return false;
    }
    cost.flaws += correct.is_cut_short ? 1 : 0;
  }
  if (!is_cheaper() || format_scenario(to_scenario(outcome.script)).size() > scenario_bytes_max / 2) {
    return false;
  }
  best_ = std::move(outcome);
  cost_ = cost;
  return true;
}

Outcome Trials::play(Script script, std::uint64_t steps_max) {
  Outcome outcome;
  outcome.script = std::move(script);
  bool is_line = false;  // The latest step was a line of the script.
  Listeners listeners;
  listeners.command = [&](IssuedCommand command) {
    is_line = command.source.empty();
    outcome.commands.push_back(std::move(command));
  };
  work_ += start_steps + outcome.script.moves.size();
  const auto opened = Session::open(protocol_, to_scenario(outcome.script), std::move(listeners));
  outcome.is_cut_short = !opened;
  if (!opened) {
    return outcome;
  }
  Session& session = **opened;
  while (!outcome.is_cut_short && !session.is_finished() && session.violations().empty()) {
    is_line = false;
    outcome.is_cut_short = session.position() >= steps_max || !session.step_in_scenario(time_max);
  }
  const Simulation& simulation = session.simulation();
  // The checkers compare the nodes with each other, so a step of a large cluster takes longer.
  work_ += session.position() * (1 + simulation.size() / 8) + simulation.size() * simulation.size() / 8;
  if (outcome.is_cut_short || session.violations().empty()) {
    return outcome;
  }
  outcome.invariant = session.violations().front().invariant;
  outcome.steps = session.position();
  outcome.end = session.now();
  outcome.has_timed_out = !session.failures().empty();
  outcome.has_faults = !present_faults(simulation).empty() || are_timers_off(outcome.commands);
  for (Id id = 1; id <= simulation.size(); ++id) {
    outcome.node_names.push_back(with_server_numbers(simulation.name(id)));
  }
  end_at_violation(outcome, is_line);
  return outcome;
}

Outcome Trials::play_correct_protocol(const Outcome& outcome) {
  Script script = outcome.script;
  script.setup.variant.clear();
  // A variant that is stuck can take far fewer steps than the correct protocol.
  return play(std::move(script), 4 * outcome.steps + 100'000);
}

Cost Trials::cost_of(const Outcome& outcome) const {
  Cost cost{.servers = outcome.script.setup.servers, .length = outcome.steps, .duration = outcome.end};
  cost.flaws = (outcome.steps > original_steps_ ? 1 : 0) + (outcome.has_timed_out ? 1 : 0);
  for (const IssuedCommand& command : outcome.commands) {
    cost.has_random_faults = cost.has_random_faults || command.words[0] == "faults";
    cost.commands += command.source.empty() ? 2U : 3U;
  }
  for (const Move& move : outcome.script.moves) {
    cost.length += 2 * static_cast<std::uint64_t>(significant_digits(move.wait)) + (is_wait(move.words) ? 2U : 0U);
    cost.commands += move.words[0] == "step" ? 1U : 0U;  // A number of events means nothing to a reader.
  }
  return cost;
}

}  // namespace quorate::lab::shrinking
