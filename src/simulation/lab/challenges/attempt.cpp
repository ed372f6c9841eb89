#include "simulation/lab/challenges/attempt.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "simulation/lab/challenges/rules.hpp"
#include "support/base/display/pasted_text.hpp"
#include "support/base/ensure.hpp"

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
  const auto command = [](const Scenario::Line& line) { return with_server_numbers(join(line.words)); };
  const auto [missing, own] = std::ranges::mismatch(opening.lines, answer.lines, {}, command, command);
  if (missing != opening.lines.end()) {
    return invalid(fmt::format(
        "the run departs from the challenge's opening at `{}`. Your commands must come after `say Your turn.`",
        join(missing->words)));
  }
  answer.lines.erase(answer.lines.begin(), own);
  return {};
}

// A word that begins with # starts a comment, unless it is the value of a write, which may be any word.
std::string without_answer_comments(std::string_view answer) {
  std::string text;
  for (const std::string& line : split_at(with_plain_blanks(answer), '\n')) {
    Words kept;
    for (std::string& word : split_words(line)) {
      const bool is_value = kept.size() == 2 && kept[0] == "write";
      if (word.starts_with('#') && !is_value) {
        break;
      }
      kept.push_back(std::move(word));
    }
    text += join(kept) + "\n";
  }
  return text;
}

}  // namespace

Result<void> Attempt::play(std::string_view answer, Listeners listeners) {
  if (auto read = read_answer(answer); !read) {
    return read;
  }
  listeners.wants_story = true;  // The explanation of a missed goal quotes it.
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
  return {};
}

Words Attempt::unmatched_moves() const {
  constexpr std::size_t sentences_max = 3;
  Words sentences;
  for (std::size_t index = 0; index < command_steps_.size() && sentences.size() < sentences_max; ++index) {
    const auto& reasons = session_->simulation().recorder().unmatched();
    if (const auto found = reasons.find(command_steps_[index]); found != reasons.end()) {
      sentences.push_back(fmt::format("In line {}, `{}` matched nothing: {}.", commands_[index].number,
                                      join(commands_[index].words), found->second));
    }
  }
  return sentences;
}

std::string Attempt::save() const {
  std::string text;
  for (const std::string& line : session_ ? split_at(session_->save(), '\n') : Words()) {
    text += line.empty() || line == command_marker ? "" : line + "\n";
  }
  return text;
}

Result<void> Attempt::read_answer(std::string_view answer) {
  Result<Scenario> parsed = parse_scenario(without_answer_comments(answer));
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
  if (command_steps_.size() < session_->expectations_met()) {
    if (auto charged = charge(commands_[command_steps_.size()]); !charged) {
      return charged;
    }
  }
  const std::size_t told_before = session_->story().size();
  if (const auto stepped = session_->step_in_scenario(duration_max); !stepped) {
    return std::unexpected(stepped.error());
  }
  watch_goals(told_before);
  return {};
}

Result<void> Attempt::charge(const Scenario::Line& command) {
  const std::size_t cost = count_faults(session_->simulation(), command.words);
  faults_ += cost;
  command_steps_.push_back(is_wait(command.words) ? 0 : session_->position() + 1);
  if (faults_ > challenge_.faults_max) {
    return invalid(fmt::format("line {}: `{}` counts as {}. That makes {} in all, and the limit is {}", command.number,
                               join(command.words), count_with_noun(cost, "fault"), faults_, challenge_.faults_max));
  }
  return {};
}

void Attempt::watch_goals(std::size_t told_before) {
  // Each `command_marker` has taken a step and met an expectation. The saved run lacks them, so they are subtracted.
  const RunMoment now{.step = session_->position() - session_->expectations_met(), .time = session_->now()};
  const auto told = std::span(session_->story()).subspan(told_before);
  for (GoalWatch& watch : std::span(watches_).subspan(goals_reached_)) {
    watch.track_misses(session_->simulation(), now, told);
  }
  while (goals_reached_ < watches_.size() && watches_[goals_reached_].observe(session_->simulation(), now)) {
    ++goals_reached_;
  }
}

}  // namespace quorate::lab
