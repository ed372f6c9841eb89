#include "simulation/lab/challenges/goal_watch.hpp"

#include <algorithm>
#include <vector>

#include "simulation/lab/framework/expectation.hpp"
#include "support/base/ensure.hpp"

namespace quorate::lab {
namespace {

bool all_conditions_hold(const Simulation& simulation, const std::vector<Words>& conditions) {
  return std::ranges::all_of(conditions, [&](const Words& condition) {
    const Result<std::string> found = evaluate(simulation, condition);
    ensure(found.has_value(), "the conditions of a built-in challenge are well formed");
    return found->empty();
  });
}

// Leaves out the indented lines about single messages, so that --verbose does not change a verdict.
std::string quote_story(std::span<const StoryLine> told) {
  constexpr std::size_t sentences_max = 3;
  Words sentences;
  for (const StoryLine& line : told) {
    if (!line.text.starts_with(' ') && sentences.size() < sentences_max) {
      sentences.push_back(line.text);
    }
  }
  return join(sentences);
}

// The time is written as in the story, so that the reader can find the line.
std::string format_run_moment(RunMoment moment) {
  return fmt::format("step {} ({}.{:03}s)", moment.step, moment.time / seconds(1), moment.time / ms(1) % 1000);
}

}  // namespace

void GoalWatch::track_misses(const Simulation& simulation, RunMoment now, std::span<const StoryLine> told) {
  for (std::size_t index = 0; index < miss_; ++index) {
    if (!all_conditions_hold(simulation, goal_->misses[index].conditions)) {
      onsets_[index].reset();
    } else if (!onsets_[index]) {
      onsets_[index] = Onset{.moment = now, .quotation = quote_story(told)};
    }
  }
}

bool GoalWatch::observe(const Simulation& simulation, RunMoment now) {
  now_ = now;
  for (std::size_t index = 0; index < miss_; ++index) {
    if (const std::optional<Onset>& onset = onsets_[index]; onset) {
      miss_ = index;
      missed_at_ = onset->moment;
      quotation_ = onset->quotation;
    }
  }
  // Nothing changes between steps, so conditions that held after the previous step have held until this one.
  const Time since = holds_since_.value_or(now.time);
  held_max_ = std::max(held_max_, now.time - since);
  holds_since_ = all_conditions_hold(simulation, goal_->conditions) ? std::optional(since) : std::nullopt;
  return goal_->duration == 0 ? holds_since_.has_value() : held_max_ >= goal_->duration;
}

std::string GoalWatch::explanation() const {
  std::string text = missed_at_ ? fmt::format("At {}, {}", format_run_moment(*missed_at_), goal_->misses[miss_].text)
                                : fmt::format("By the end, at {}, {}", format_run_moment(now_), goal_->otherwise);
  if (!quotation_.empty()) {
    text += fmt::format(" The story says: \"{}\"", quotation_);
  }
  if (held_max_ > 0) {
    text += fmt::format(" The goal held for only {}.", format_duration(held_max_));
  }
  return text;
}

}  // namespace quorate::lab
