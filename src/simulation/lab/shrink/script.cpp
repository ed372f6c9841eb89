#include "simulation/lab/shrink/script.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::lab::shrinking {
namespace {

Time& wait_before(Script& script, std::size_t index) {
  return index < script.moves.size() ? script.moves[index].wait : script.tail;
}

// Drops the moves without words, and adds their waits to the next move.
Script compacted(Script script) {
  for (std::size_t i = 0; i < script.moves.size(); ++i) {
    if (script.moves[i].words.empty()) {
      wait_before(script, i + 1) += script.moves[i].wait;
    }
  }
  std::erase_if(script.moves, [](const Move& move) { return move.words.empty(); });
  return script;
}

// The place value of the last of the first `digits` digits.
Time rounding_unit(Time time, int digits) {
  Time unit = 1;
  for (auto left = std::ssize(std::to_string(time)); left > digits; --left) {
    unit *= 10;
  }
  return unit;
}

}  // namespace

Script to_script(const Scenario& scenario) {
  Script script{.setup = scenario.setup, .moves = {}, .tail = 0};
  for (const Scenario::Line& line : scenario.lines) {
    const std::string& name = line.words[0];
    const Time wait = name == "run" && line.words.size() == 2 ? parse_duration(line.words[1]).value_or(0) : 0;
    script.tail += wait;
    if (wait == 0 && name != "say" && name != "show" && name != "expect") {
      script.moves.push_back(Move{.wait = std::exchange(script.tail, 0), .words = line.words});
    }
  }
  return script;
}

Scenario to_scenario(const Script& script) {
  Scenario scenario;
  scenario.setup = script.setup;
  const auto add_wait = [&scenario](Time wait) {
    if (wait > 0) {
      scenario.add("run " + format_duration(wait));
    }
  };
  for (const Move& move : script.moves) {
    add_wait(move.wait);
    scenario.lines.push_back(Scenario::Line{.number = 0, .words = move.words});
  }
  add_wait(script.tail);
  return scenario;
}

Script without_moves(Script script, std::size_t first, std::size_t count) {
  for (std::size_t i = first; i < std::min(first + count, script.moves.size()); ++i) {
    script.moves[i].words.clear();
  }
  return compacted(std::move(script));
}

Script without_period(Script script, std::size_t first, std::size_t count) {
  for (std::size_t i = first + 1; i < std::min(first + count + 1, script.moves.size()); ++i) {
    script.moves[i].wait = 0;
  }
  return without_moves(std::move(script), first, count);
}

Script without_command(Script script, const std::string& name) {
  for (Move& move : script.moves) {
    if (move.words[0] == name) {
      move.words.clear();
    }
  }
  return compacted(std::move(script));
}

Script without_server(Script script, Id server) {
  constexpr Id other_nodes_max = 16;  // Clients and coordinators are numbered together with the servers.
  Words names;
  for (Id id = 1; id <= script.setup.servers + other_nodes_max; ++id) {
    names.push_back(id == server ? "" : std::to_string(id < server ? id : id - 1));
  }
  --script.setup.servers;
  for (Move& move : script.moves) {
    move.words = with_names(std::move(move.words), names);
  }
  return compacted(std::move(script));
}

Words with_names(Words words, const Words& names) {
  for (std::string& word : words) {
    Words sides = split_at(word, '/');
    for (std::string& side : sides) {
      Words nodes;
      for (const std::string& node : split_at(side, ',')) {
        const Id id = parse_number<Id>(with_server_numbers(node)).value_or(0);
        if (id == 0 || id > names.size()) {
          nodes.push_back(node);
        } else if (!names[id - 1].empty()) {
          nodes.push_back(names[id - 1]);
        }
      }
      if (nodes.empty() && !side.empty()) {
        return {};
      }
      side = join(nodes, 0, ",");
    }
    word = join(sides, 0, "/");
  }
  return words;
}

Script spelled_out(const Setup& setup, std::vector<IssuedCommand> commands, Time end, const Words& sources, Time lead) {
  const auto is_replaced = [&sources](const std::string& name) { return std::ranges::count(sources, name) > 0; };
  std::erase_if(commands, [&](const IssuedCommand& command) {
    return command.time > end || is_replaced(command.words[0]) ||
           !(command.source.empty() || is_replaced(command.source));
  });
  // Commands with equal times keep their order.
  std::multimap<Time, Words> by_time;
  for (IssuedCommand& command : commands) {
    const Time time = command.time - (command.source.empty() ? 0 : std::min(lead, command.time));
    by_time.emplace(time, std::move(command.words));
  }
  Script script{.setup = setup, .moves = {}, .tail = 0};
  Time now = 0;
  for (auto& [time, words] : by_time) {
    script.moves.push_back(Move{.wait = time - now, .words = std::move(words)});
    now = time;
  }
  script.tail = std::max<Time>(end - now, 0);
  return script;
}

int significant_digits(Time time) {
  return time == 0 ? 0 : static_cast<int>(std::to_string(time).find_last_not_of('0')) + 1;
}

Time round_down(Time time, int digits) {
  return time - time % rounding_unit(time, digits);
}

Time round_up(Time time, int digits) {
  const Time unit = rounding_unit(time, digits);
  return (time + unit - 1) / unit * unit;
}

}  // namespace quorate::lab::shrinking
