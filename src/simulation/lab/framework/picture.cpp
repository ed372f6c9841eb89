#include "simulation/lab/framework/picture.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

namespace quorate::lab {
namespace {

constexpr Id picture_rows_max = 12;
constexpr std::uint64_t picture_entries_max = 10;
constexpr std::size_t picture_value_max = 8;
constexpr std::size_t picture_fields_max = 100;

std::string shortened(const std::string& text, std::size_t length) {
  if (text.size() <= length) {
    return text;
  }
  std::size_t end = length - 2;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U) {
    --end;  // Do not cut inside a UTF-8 sequence.
  }
  return text.substr(0, end) + "..";
}

// Draws an entry as "[2 x]" if it is known to be committed, and as "(2 x)" otherwise.
std::string entry_cell(const NodeState& state, std::uint64_t index) {
  if (!state.log || index >= state.log_start + state.log->size()) {
    return "";
  }
  if (index < state.log_start) {
    return "[..]";
  }
  const LogEntry& entry = (*state.log)[index - state.log_start];
  if (entry.is_hole) {
    return "( )";
  }
  const bool is_committed = index <= state.commit.value_or(0);
  return fmt::format("{}{}{}{}{}", is_committed ? '[' : '(', entry.term, entry.value.empty() ? "" : " ",
                     shortened(entry.value, picture_value_max), is_committed ? ']' : ')');
}

// Columns without content below the heading are left out.
std::vector<std::string> aligned(const std::vector<Words>& table) {
  std::vector<std::string> lines(table.size());
  for (std::size_t column = 0; column < table.front().size(); ++column) {
    std::size_t width = 0;
    for (std::size_t row = 1; row < table.size(); ++row) {
      width = std::max(width, table[row][column].size());
    }
    for (std::size_t row = 0; row < table.size() && width > 0; ++row) {
      lines[row] += fmt::format("{:<{}} ", table[row][column], std::max(width, table.front()[column].size()));
    }
  }
  for (std::string& line : lines) {
    line.erase(line.find_last_not_of(' ') + 1);
  }
  return lines;
}

std::string other_nodes(const Simulation& simulation) {
  std::map<std::string, unsigned> roles;
  for (Id id = picture_rows_max + 1; id <= simulation.size(); ++id) {
    NodeState state;
    simulation.node(id).describe(state);
    ++roles[simulation.is_up(id) ? state.role : "down"];
  }
  Words parts;
  for (const auto& [role, count] : roles) {
    parts.push_back(fmt::format("{} {}", count, role));
  }
  return fmt::format("and {} more: {}", simulation.size() - picture_rows_max, join(parts, 0, ", "));
}

}  // namespace

std::vector<std::string> draw(const Simulation& simulation) {
  std::vector<NodeState> states(std::min(simulation.size(), picture_rows_max));
  std::uint64_t last = 0;
  for (Id id = 1; id <= states.size(); ++id) {
    NodeState& state = states[id - 1];
    simulation.node(id).describe(state);
    last = std::max(last, state.log ? state.log_start + state.log->size() - 1 : 0);
  }
  const std::uint64_t first = last > picture_entries_max ? last - picture_entries_max + 1 : 1;
  std::vector<Words> table = {{"node ", "role ", "term ", "commit "}};
  for (std::uint64_t index = first; index <= last; ++index) {
    table.front().push_back(fmt::format(" {}", index));
  }
  table.front().emplace_back();
  for (Id id = 1; id <= states.size(); ++id) {
    const NodeState& state = states[id - 1];
    const std::string role = !simulation.is_up(id) ? "down" : state.role + (simulation.is_paused(id) ? ", paused" : "");
    Words row = {simulation.name(id) + " ", role + " ", state.term ? std::to_string(*state.term) : "",
                 state.commit ? std::to_string(*state.commit) : ""};
    for (std::uint64_t index = first; index <= last; ++index) {
      row.push_back(entry_cell(state, index));
    }
    row.push_back(state.fields.all().empty() ? "" : " " + shortened(state.fields.text(), picture_fields_max));
    table.push_back(std::move(row));
  }
  std::vector<std::string> lines = aligned(table);
  if (simulation.size() > picture_rows_max) {
    lines.push_back(other_nodes(simulation));
  }
  return lines;
}

}  // namespace quorate::lab
