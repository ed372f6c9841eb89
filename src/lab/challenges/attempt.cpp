#include "lab/challenges/attempt.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "lab/challenges/rules.hpp"
#include "lab/framework/expectation.hpp"

namespace quorate::lab {
namespace {

// What `leader` or `drop 1 all` hits is known only when its turn comes. This expectation, which always holds and
// changes nothing, precedes each command of an answer, so that the session ends a step there and counts it.
constexpr std::string_view command_marker = "expect requests>=0";

std::string scenario_header_of(const Scenario& scenario) {
  Scenario header;
  header.protocol = scenario.protocol;
  header.setup = scenario.setup;
  return format_scenario(header);
}

// A run that the playground has saved begins with the challenge's header and opening.
Result<void> remove_opening(const Scenario& opening, Scenario& answer) {
  if (scenario_header_of(answer) != scenario_header_of(opening)) {
    return invalid(
        "the header differs from the challenge's, which sets the protocol, servers, seed, variant and parameters. "
        "Leave the header out");
  }
  const auto [missing, own] =
      std::ranges::mismatch(opening.lines, answer.lines, {}, &Scenario::Line::words, &Scenario::Line::words);
  if (missing != opening.lines.end()) {
    return invalid(fmt::format(
        "the run departs from the challenge's opening at `{}`. Your commands must come after `say Your turn.`",
        join(missing->words)));
  }
  answer.lines.erase(answer.lines.begin(), own);
  return {};
}

std::string first_obstacle(const Simulation& simulation, const Goal& goal) {
  for (const Words& condition : goal.conditions) {
    const Result<std::string> found = evaluate(simulation, condition);
    ensure(found.has_value(), "the conditions of a built-in challenge are well formed");
    if (!found->empty()) {
      return fmt::format("it needs `{}`, but at the end {}", join(condition), *found);
    }
  }
  return {};
}

}  // namespace

Result<void> Attempt::play(std::string_view answer, Listeners listeners) {
  if (auto read = read_answer(answer); !read) {
    return read;
  }
  auto opened = Session::open(*challenge_.protocol, whole_scenario(), std::move(listeners));
  if (!opened) {
    return std::unexpected(opened.error());
  }
  session_ = std::move(*opened);
  while (goals_reached_ < challenge_.goals.size() && !session_->is_finished()) {
    if (auto stepped = take_step(); !stepped) {
      return stepped;
    }
  }
  obstacle_ += remark_;
  return {};
}

std::string Attempt::save() const {
  std::string text;
  for (const std::string& line : session_ ? split_at(session_->save(), '\n') : Words()) {
    text += line.empty() || line == command_marker ? "" : line + "\n";
  }
  return text;
}

Result<void> Attempt::read_answer(std::string_view answer) {
  Result<Scenario> parsed = parse_scenario(answer);
  if (!parsed) {
    return std::unexpected(parsed.error());
  }
  if (scenario_header_of(*parsed) != scenario_header_of(Scenario{})) {
    if (auto removed = remove_opening(challenge_.opening, *parsed); !removed) {
      return removed;
    }
  }
  commands_ = std::move(parsed->lines);
  // A saved run can have these. They change nothing, and what an answer claims is no evidence.
  std::erase_if(commands_,
                [](const Scenario::Line& line) { return line.words[0] == "say" || line.words[0] == "expect"; });
  if (commands_.size() > commands_max) {
    return invalid(fmt::format("an answer has at most {} commands", commands_max));
  }
  for (const Scenario::Line& line : commands_) {
    if (const auto allowed = check_allowed(challenge_, line.words[0]); !allowed) {
      return invalid(fmt::format("line {}: {}", line.number, allowed.error().message));
    }
  }
  return {};
}

Scenario Attempt::whole_scenario() const {
  Scenario scenario = challenge_.opening;
  ensure(std::ranges::none_of(scenario.lines, [](const Scenario::Line& line) { return line.words[0] == "expect"; }),
         "the markers are the only expectations of a challenge's run");
  for (const Scenario::Line& command : commands_) {
    scenario.add(command_marker);
    scenario.lines.push_back(command);
  }
  for (const std::string& command : challenge_.ending) {
    scenario.add(command);
  }
  return scenario;
}

Result<void> Attempt::take_step() {
  if (session_->now() >= duration_max || session_->position() >= steps_max) {
    return invalid(
        fmt::format("the goals must be reached within {} and {} steps", format_duration(duration_max), steps_max));
  }
  if (commands_charged_ < session_->expectations_met()) {
    if (auto charged = charge(commands_[commands_charged_++]); !charged) {
      return charged;
    }
  }
  if (const auto stepped = session_->step_in_scenario(duration_max); !stepped) {
    return std::unexpected(stepped.error());
  }
  watch_goals();
  return {};
}

Result<void> Attempt::charge(const Scenario::Line& command) {
  const std::size_t cost = count_faults(session_->simulation(), command.words);
  faults_ += cost;
  if (cost == 0 && command.words[0] == "drop") {
    remark_ =
        fmt::format(". The `drop` in line {} has lost nothing, because no such message was on its way at that moment",
                    command.number);
  }
  if (faults_ > challenge_.faults_max) {
    return invalid(fmt::format("line {}: `{}` counts as {}. That makes {} in all, and the limit is {}", command.number,
                               join(command.words), count_with_noun(cost, "fault"), faults_, challenge_.faults_max));
  }
  return {};
}

void Attempt::watch_goals() {
  while (goals_reached_ < challenge_.goals.size() && is_reached(challenge_.goals[goals_reached_])) {
    ++goals_reached_;
    holds_since_.reset();
  }
}

bool Attempt::is_reached(const Goal& goal) {
  const Time now = session_->now();
  // Nothing changes between steps, so conditions that held after the previous step have held until this one.
  if (holds_since_ && now - *holds_since_ >= goal.duration) {
    return true;
  }
  obstacle_ = first_obstacle(session_->simulation(), goal);
  if (!obstacle_.empty()) {
    holds_since_.reset();
    return false;
  }
  const Time since = holds_since_.value_or(now);
  holds_since_ = since;
  obstacle_ = fmt::format("at the end it has lasted for only {}", format_duration(now - since));
  return goal.duration == 0;
}

}  // namespace quorate::lab
