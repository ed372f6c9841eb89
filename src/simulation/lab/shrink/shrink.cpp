#include "simulation/lab/shrink/shrink.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "simulation/lab/shrink/trials.hpp"
#include "support/base/prng.hpp"

namespace quorate::lab {
namespace shrinking {
namespace {

// Proposes ever simpler scripts, in the manner of delta debugging.
//
// Latencies and timeouts come from the seed, so removing even an irrelevant command changes the timing of everything
// after it, and often hides the violation. An edit therefore gets several attempts, with other seeds and slightly
// different waits. Their number grows whenever the search is stuck, by which time the runs are short and cheap.
class Search {
 public:
  Search(const Protocol& protocol, Trials& trials) : protocol_(protocol), trials_(trials) {}

  void run(std::uint64_t work_max) {
    trials_.limit_work(std::min(work_max, usual_work));
    run_rounds(1);
    const Outcome early = trials_.best();  // Later rounds spell out commands that adapt to a change of timing.
    run_rounds(attempts_max);
    trials_.limit_work(work_max);
    if (is_long()) {
      try_excerpts(early);
      attempts_ = 1;
    }
    run_rounds(attempts_max);
    name_nodes();
  }

 private:
  static constexpr int attempts_max = 81;
  static constexpr std::size_t few_moves = 12;
  static constexpr int excerpts_max = 1500;
  static constexpr std::uint64_t usual_work = 1'100'000;  // Nearly every run is short after this much work.
  static constexpr Id servers_min = 3;                    // The smallest cluster in which a majority is not everybody.

  [[nodiscard]] const Script& best() const { return trials_.best().script; }
  [[nodiscard]] bool has_move(std::size_t index) const {
    return index < best().moves.size() && !trials_.is_exhausted();
  }

  [[nodiscard]] Id fewest_servers() const { return std::max(servers_min, protocol_.servers_min); }
  std::size_t pick(std::size_t count) { return static_cast<std::size_t>(random_.below(count)); }

  [[nodiscard]] bool is_long() const { return trials_.best().commands.size() > 2 * few_moves; }

  void run_rounds(int last_attempts) {
    while (attempts_ <= last_attempts && !trials_.is_exhausted()) {
      Cost goal = trials_.cost();
      goal.length -= goal.length / 8;  // Small gains are luck, and no reason to repeat a round.
      goal.duration = 0;
      run_round();
      if (trials_.cost() >= goal) {
        attempts_ *= 3;
      }
    }
  }

  void run_round() {
    // The workload may draw from the same random numbers as the nodes. It then has to stay until the run is shorter.
    if (!spell_out({"faults", "at", "workload"})) {
      spell_out({"faults", "at"});
    }
    remove_commands();
    remove_servers();
    remove_moves();
    shorten_waits();
    // Commands such as `loss` still work after the timing has changed, and single lost messages do not. So they are
    // spelled out only when the easy edits are done.
    if (attempts_ > 1) {
      for (const char* source : {"loss", "duplicate", "delay", "unseat", "step"}) {
        spell_out({source});
      }
      join_restarts();
    }
  }

  bool attempt(const Script& script) {
    for (int i = 0; i < attempts_ && !trials_.is_exhausted(); ++i) {
      if (trials_.offer(i == 0 ? script : varied(script))) {
        return true;
      }
    }
    return false;
  }

  Script varied(Script script) {
    if (!script.moves.empty() && random_.chance(1, 2)) {
      Time& wait = script.moves[pick(script.moves.size())].wait;
      const Time other = round_down(random_.between(wait / 2, wait * 3 / 2), 2);
      if (std::exchange(wait, other) != other) {
        return script;
      }
    }
    script.setup.seed = 1 + random_.below(9999);
    return script;
  }

  bool spell_out(const Words& sources) {
    const auto is_source = [&sources](const Move& move) { return std::ranges::count(sources, move.words[0]) > 0; };
    if (std::ranges::none_of(best().moves, is_source)) {
      return false;
    }
    // A line runs after the other events of its microsecond. If the command came before them, it needs a lead.
    // A `drop` is more likely to catch its message in the middle of the flight, so a negative lead is tried too.
    const auto with_lead = [&](Time lead) {
      return spelled_out(best().setup, trials_.best().commands, trials_.best().end, sources, lead);
    };
    return attempt(with_lead(0)) || attempt(with_lead(1)) ||
           (attempts_ > 3 && !is_long() && attempt(with_lead(-ms(2))));
  }

  // Tries excerpts from the end of a long run. A rare violation may survive no small edit, but an excerpt is so short
  // that it can be tried with many seeds.
  void try_excerpts(const Outcome& run) {
    const Script detailed =
        spelled_out(run.script.setup, run.commands, run.end, {"loss", "duplicate", "delay"}, -ms(2));
    for (int i = 0; i < excerpts_max && is_long() && !trials_.is_exhausted(); ++i) {
      trials_.offer(excerpt(i % 3 == 0 ? detailed : run.script));
    }
  }

  Script excerpt(const Script& whole) {
    const std::size_t count = std::min(whole.moves.size(), 2 + pick(2 * few_moves));
    Script script{.setup = whole.setup,
                  .moves = {whole.moves.end() - static_cast<std::ptrdiff_t>(count), whole.moves.end()},
                  .tail = whole.tail};
    script.setup.seed = 1 + pick(9999);
    if (random_.chance(1, 2)) {
      while (script.setup.servers > fewest_servers()) {
        script = without_server(script, static_cast<Id>(1 + pick(script.setup.servers)));
      }
      for (const std::size_t kept = 1 + pick(few_moves / 2); script.moves.size() > kept;) {
        script = without_moves(script, pick(script.moves.size()), 1);
      }
    }
    if (!script.moves.empty()) {
      script.moves[0].wait = protocol_.random_run.fault_interval;  // Time to elect a leader.
    }
    // The lines at time 0 set conditions for the whole run, such as `loss`.
    if (count < whole.moves.size() && random_.chance(1, 2)) {
      const auto later = std::ranges::find_if(whole.moves, [](const Move& move) { return move.wait > 0; });
      script.moves.insert(script.moves.begin(), whole.moves.begin(), later);
    }
    return script;
  }

  void remove_commands() {
    std::set<std::string> names;
    for (const Move& move : best().moves) {
      names.insert(move.words[0]);
    }
    for (const std::string& name : names) {
      attempt(without_command(best(), name));
    }
  }

  // Tries to remove two servers at a time first, because a cluster of even size tolerates fewer faults.
  void remove_servers() {
    const Id low = fewest_servers();
    for (Id server = best().setup.servers; server > 0 && best().setup.servers > low; --server) {
      server = std::min(server, best().setup.servers);
      const Script smaller = without_server(best(), server);
      const auto other = static_cast<Id>(random_.between(1, smaller.setup.servers));
      if (smaller.setup.servers == low || !attempt(without_server(smaller, other))) {
        attempt(smaller);
      }
    }
  }

  void remove_moves() {
    for (std::size_t count = best().moves.size(); count > 1;) {
      count = (count + 1) / 2;
      for (std::size_t first = 0; has_move(first);) {
        const Script earlier = without_period(best(), first, count);
        const Script in_place = without_moves(best(), first, count);
        if (!attempt(earlier) && (earlier.moves == in_place.moves || !attempt(in_place))) {
          first += count;
        }
      }
    }
  }

  void shorten_waits() {
    for (std::size_t index = 0; has_move(index); ++index) {
      while (has_move(index) && shorten_wait(index)) {
      }
    }
  }

  bool shorten_wait(std::size_t index) {
    Script script = best();
    const Time wait = script.moves[index].wait;
    const Time half = round_down(wait / 2, 1) / ms(1) * ms(1);
    for (const Time other : std::set<Time>{0, half, round_down(wait, 1), round_down(wait, 2), round_up(wait, 1)}) {
      script.moves[index].wait = other;
      if (other != wait && attempt(script)) {
        return has_move(index) && best().moves[index].wait < wait;
      }
    }
    return false;
  }

  void join_restarts() {
    for (std::size_t index = 0; has_move(index + 1); ++index) {
      const Words& words = best().moves[index].words;
      if (words[0] == "crash" && best().moves[index + 1].words == Words{"start", words[1]}) {
        Script script = without_moves(best(), index + 1, 1);
        script.moves[index].words[0] = "restart";
        attempt(script);
      }
    }
  }

  // Random faults refer to nodes by number, but `crash coordinator` reads better than `crash 1`.
  void name_nodes() {
    Script script = best();
    for (Move& move : script.moves) {
      // The arguments of a protocol's own commands may be other numbers.
      if (!is_wait(move.words) && std::ranges::count(protocol_.commands, move.words[0], &Command::name) == 0) {
        move.words = with_names(move.words, trials_.best().node_names);
      }
    }
    trials_.reword(std::move(script));
  }

  const Protocol& protocol_;
  Trials& trials_;
  Prng random_{1};
  int attempts_ = 1;  // For each edit.
};

RunSize size_of(const Outcome& outcome) {
  return {.steps = outcome.steps, .commands = count_commands(outcome), .servers = outcome.script.setup.servers};
}

Scenario final_scenario(const Protocol& protocol, const Outcome& outcome) {
  Script script = outcome.script;
  const Time tail = std::exchange(script.tail, 0);
  Scenario scenario = to_scenario(script);
  scenario.title = fmt::format("A shrunk run that violates {}.", outcome.invariant);
  scenario.protocol = protocol.name;
  for (const Parameter& parameter : protocol.parameters) {
    if (scenario.setup.text(parameter.name) == parameter.initial) {
      scenario.setup.parameters.erase(parameter.name);
    }
  }
  if (tail > 0) {
    scenario.add(fmt::format("run until violation {} within {}", outcome.invariant, format_duration(tail)));
  }
  scenario.add("expect violation " + outcome.invariant);
  return scenario;
}

}  // namespace
}  // namespace shrinking

Fields ShrunkRun::fields() const {
  const auto describe = [](const RunSize& size) {
    return Fields().add("steps", size.steps).add("commands", size.commands).add("servers", size.servers);
  };
  Fields all;
  all.add("text", format_scenario(scenario)).add("invariant", invariant);
  return all.add("before", describe(before)).add("after", describe(after));
}

Result<ShrunkRun> shrink(const Protocol& protocol, const Scenario& scenario, std::uint64_t work_max) {
  auto setup = complete_setup(protocol, scenario.setup);
  if (!setup) {
    return std::unexpected(setup.error());
  }
  shrinking::Script original = shrinking::to_script(scenario);
  original.setup = std::move(*setup);
  shrinking::Trials trials(protocol, original);
  if (trials.best().invariant.empty()) {
    return invalid("the run violates no invariant, so there is nothing to shrink");
  }
  const RunSize before = shrinking::size_of(trials.best());
  shrinking::Search(protocol, trials).run(work_max);
  return ShrunkRun{.scenario = shrinking::final_scenario(protocol, trials.best()),
                   .invariant = trials.best().invariant,
                   .before = before,
                   .after = shrinking::size_of(trials.best()),
                   .needs_variant = trials.needs_variant()};
}

}  // namespace quorate::lab
