#include "simulation/lab/framework/scenario.hpp"

#include <algorithm>
#include <utility>

#include "support/base/display/pasted_text.hpp"

namespace quorate::lab {
namespace {

bool is_header(const std::string& word) {
  return word == "protocol" || word == "servers" || word == "seed" || word == "variant" || word == "set";
}

Result<void> read_header(const Words& words, Scenario& scenario) {
  const std::string& key = words[0];
  if (!scenario.lines.empty()) {
    return invalid(fmt::format("`{}` belongs to the header, before the first command", key));
  }
  if (words.size() != (key == "set" ? 3 : 2)) {
    return invalid(key == "set" ? "usage: set NAME VALUE" : fmt::format("`{}` takes one value", key));
  }
  if (key == "protocol") {
    scenario.protocol = words[1];
  } else if (key == "variant") {
    scenario.setup.variant = words[1];
  } else if (key == "set") {
    scenario.setup.parameters[words[1]] = words[2];
  } else if (key == "seed") {
    const auto seed = parse_seed(words[1]);
    if (!seed) {
      return std::unexpected(seed.error());
    }
    scenario.setup.seed = *seed;
  } else {
    const auto servers = parse_in_range(words[1], 1, 100'000);
    if (!servers) {
      return std::unexpected(servers.error());
    }
    scenario.setup.servers = static_cast<Id>(*servers);
  }
  return {};
}

bool is_control_character(char c) {
  return (static_cast<unsigned char>(c) < 0x20 && c != '\t') || c == 0x7F;
}

}  // namespace

bool is_wait(const Words& words) {
  return words[0] == "run" || words[0] == "step" || words[0] == "settle";
}

Result<Scenario> parse_scenario(std::string_view text) {
  if (text.size() > scenario_bytes_max) {
    return invalid(fmt::format("a scenario has at most {} bytes", scenario_bytes_max));
  }
  Scenario scenario;
  std::size_t number = 0;
  for (const std::string& line : split_at(with_plain_blanks(text), '\n')) {
    ++number;
    if (std::ranges::any_of(line, is_control_character)) {
      return invalid(fmt::format("line {}: this is not text: it has a control character", number));
    }
    Words words = split_words(line);
    if (words.empty() || words[0].starts_with('#')) {
      scenario.title = number == 1 ? join(words, 1) : scenario.title;
    } else if (!is_header(words[0])) {
      scenario.lines.push_back(Scenario::Line{.number = number, .words = std::move(words)});
    } else if (const auto read = read_header(words, scenario); !read) {
      return invalid(fmt::format("line {}: {}", number, read.error().message));
    }
  }
  return scenario;
}

std::string format_scenario(const Scenario& scenario) {
  std::string text = scenario.title.empty() ? "" : "# " + scenario.title + "\n";
  const Setup& setup = scenario.setup;
  text += scenario.protocol.empty() ? "" : "protocol " + scenario.protocol + "\n";
  text += setup.servers == 0 ? "" : fmt::format("servers {}\n", setup.servers);
  text += fmt::format("seed {}\n", setup.seed);
  text += setup.variant.empty() ? "" : "variant " + setup.variant + "\n";
  for (const auto& [name, value] : setup.parameters) {
    text += fmt::format("set {} {}\n", name, value);
  }
  for (const Scenario::Line& line : scenario.lines) {
    text += join(line.words) + "\n";
  }
  return text;
}

Scenario random_scenario(const RandomRun& run) {
  Scenario scenario;
  scenario.add("faults random");
  if (run.request_interval > 0) {
    scenario.add("workload " + format_duration(run.request_interval));
  }
  scenario.add("run " + format_duration(run.busy));
  scenario.add("faults off");
  scenario.add("workload off");
  scenario.add("recover");
  scenario.add("run " + format_duration(run.quiet));
  scenario.add("check-liveness");
  return scenario;
}

}  // namespace quorate::lab
