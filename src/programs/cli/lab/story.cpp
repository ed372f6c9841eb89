#include "programs/cli/lab/story.hpp"

#include <algorithm>
#include <vector>

#include "simulation/lab/framework/picture.hpp"

namespace quorate::cli {
namespace {

using StoryKind = lab::StoryLine::Kind;

std::string format_story_line(const lab::StoryLine& line) {
  if (line.kind == StoryKind::narration) {
    return lab::wrap_words("", line.text);
  }
  if (line.kind == StoryKind::picture) {
    return fmt::format("{:10}{}\n", "", line.text);
  }
  return fmt::format("{:3}.{:03}s  {}\n", line.time / lab::seconds(1), line.time / lab::ms(1) % 1000, line.text);
}

std::string format_story_lines(std::vector<lab::StoryLine> lines, std::size_t lines_max) {
  if (lines.size() > lines_max) {
    std::erase_if(lines, [](const lab::StoryLine& line) { return line.kind == StoryKind::detail; });
  }
  std::string text;
  std::size_t skipped = 0;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const StoryKind kind = lines[i].kind;
    const bool is_middle = i >= lines_max / 3 && i + (lines_max - lines_max / 3) < lines.size();
    if (is_middle && (kind == StoryKind::event || kind == StoryKind::fault)) {
      ++skipped;
      continue;
    }
    if (skipped > 0) {
      text += fmt::format("{:10}... {} more; --verbose shows everything\n", "", skipped);
      skipped = 0;
    }
    text += format_story_line(lines[i]);
  }
  return text;
}

std::string format_story_counters(const lab::Session& session) {
  const lab::Counters& counters = session.counters();
  std::string text = fmt::format("After {}: {} messages ({} lost), {} disk writes", lab::format_duration(session.now()),
                                 counters.messages, counters.lost, counters.disk_writes);
  if (counters.requests > 0) {
    text += fmt::format(", {} of {} requests succeeded", counters.commits + counters.reads, counters.requests);
  }
  if (std::vector<lab::Time> latencies = counters.commit_latencies; !latencies.empty()) {
    std::ranges::sort(latencies);
    text += fmt::format(", median write latency {}", lab::format_duration(latencies[latencies.size() / 2] / 100 * 100));
  }
  lab::Fields own;
  session.simulation().cluster().describe(own);
  for (const auto& [name, value] : counters.own) {
    own.add(name, value);
  }
  return text + ".\n" + (own.all().empty() ? "" : lab::wrap_words("", own.text()));
}

}  // namespace

std::string format_lab_story(const lab::Session& session, std::size_t lines_max) {
  const lab::Scenario& scenario = session.scenario();
  std::string text = fmt::format("{}, {} server{}, seed {}{}{}\n", scenario.protocol, scenario.setup.servers,
                                 scenario.setup.servers == 1 ? "" : "s", scenario.setup.seed,
                                 scenario.setup.variant.empty() ? "" : ", wrong variant ", scenario.setup.variant);
  text += scenario.title.empty() ? "" : scenario.title + "\n";
  text += "\n" + format_story_lines(session.story(), lines_max) + "\n";
  const std::vector<std::string> rows = lab::draw(session.simulation());
  for (const std::string& row : rows) {
    text += row + "\n";
  }
  if (session.state(1).find("log").value_or("") != "") {
    text += "Log entries stand under their index: [term value] up to the commit index, and (term value) after it.\n";
  }
  return text + "\n" + format_story_counters(session);
}

}  // namespace quorate::cli
