#include "simulation/sim/history/program_search.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {

ProgramSearch::ProgramSearch(std::span<const Operation> history, std::span<const History::Position> positions)
    : OrderSearch(history, positions) {
  // `steps_` is sorted by call time, so this loop appends each client's steps in program order.
  std::map<ClientId, std::uint32_t> known;
  for (std::uint32_t index = 0; index < steps_.list.size(); ++index) {
    const Operation& operation = history[steps_.list[index].position];
    answered_.push_back(operation.returned);
    const auto [client, is_new] = known.emplace(operation.client, static_cast<std::uint32_t>(programs_.size()));
    if (is_new) {
      programs_.emplace_back();
    }
    std::vector<std::uint32_t>& program = programs_[client->second].steps;
    if (steps_.list[index].is_optional) {
      optional_.push_back({.step = index, .program = client->second, .after = program.size()});
    } else {
      program.push_back(index);
      ++remaining_;
    }
  }
}

std::uint32_t ProgramSearch::index_of(std::uint32_t who) const {
  return is_optional(who) ? optional_[who - programs_.size()].step : programs_[who].steps[programs_[who].next];
}

bool ProgramSearch::has_step(std::uint32_t who) const {
  if (is_optional(who)) {
    const Optional& optional = optional_[who - programs_.size()];
    return !optional.is_placed && programs_[optional.program].next >= optional.after &&
           demand_.is_wanted(steps_.list[optional.step]);
  }
  return programs_[who].next < programs_[who].steps.size();
}

std::uint32_t ProgramSearch::take(std::uint32_t who) {
  const std::uint32_t index = index_of(who);
  if (is_optional(who)) {
    optional_[who - programs_.size()].is_placed = true;
  } else {
    ++programs_[who].next;
    ensure(remaining_ > 0, "each step is placed once");
    --remaining_;
  }
  return index;
}

void ProgramSearch::put_back(std::uint32_t who) {
  if (is_optional(who)) {
    optional_[who - programs_.size()].is_placed = false;
  } else {
    --programs_[who].next;
    ++remaining_;
  }
}

bool ProgramSearch::settle() {
  for (std::uint32_t who = 0; who < programs_.size(); ++who) {
    while (has_step(who) && step_of(who).sets_nothing() && step_of(who).fits(state_[step_of(who).place])) {
      place(who);
    }
  }
  return remaining_ == 0;
}

// Encodes the search state for memoisation. Register values and optional steps that no remaining step could observe are
// left out, so that equivalent states compare equal.
void ProgramSearch::write_configuration(std::vector<std::uint32_t>& words) const {
  for (const Program& program : programs_) {
    words.push_back(static_cast<std::uint32_t>(program.next));
  }
  for (std::uint32_t place = 0; place < state_.size(); ++place) {
    words.push_back(std::to_underlying(demand_.is_asked_for(place, state_[place]) ? state_[place] : no_value));
  }
  for (std::uint32_t optional = 0; optional < optional_.size(); ++optional) {
    if (!optional_[optional].is_placed && demand_.is_wanted(steps_.list[optional_[optional].step])) {
      words.push_back(optional);
    }
  }
}

// Collects the steps that may come next. Returns false if a mandatory step has become impossible to place.
bool ProgramSearch::offer_steps() {
  awaited_.clear();
  for (std::uint32_t who = 0; who < programs_.size() + optional_.size(); ++who) {
    if (!has_step(who)) {
      continue;
    }
    const Step& step = step_of(who);
    const ValueId state = state_[step.place];
    if (!is_optional(who) && step.needs != no_value && step.needs != state) {
      if (demand_.is_lost(step, state)) {
        return false;
      }
      awaited_.push_back({.value = step.needs, .since = answered_[index_of(who)]});
    }
    if (!step.sets_nothing() && step.fits(state) && !demand_.would_strand(step, state)) {
      candidates_.push_back(who);
    }
  }
  return true;
}

// Returns the time by which the step appears to have taken effect. This is the time of the step's own answer or, if
// earlier, the answer of a waiting step that saw the value written.
std::int64_t ProgramSearch::due_time(std::uint32_t who) const {
  std::int64_t due = answered_[index_of(who)];
  for (const auto& [value, since] : awaited_) {
    due = value == step_of(who).sets ? std::min(due, since) : due;
  }
  return due;
}

// Lists the steps that may come next, sorted by due_time(). That order is usually right, because writes seldom take
// effect late, even though reads are often stale.
void ProgramSearch::list_candidates() {
  const std::size_t begin = candidates_.size();
  if (!offer_steps()) {
    candidates_.resize(begin);
    return;
  }
  const auto is_free = [this](std::uint32_t who) {
    return !is_optional(who) && demand_.is_free(step_of(who), state_[step_of(who).place]);
  };
  const auto first = candidates_.begin() + static_cast<std::ptrdiff_t>(begin);
  const auto free = std::find_if(first, candidates_.end(), is_free);
  if (free != candidates_.end()) {
    *first = *free;
    candidates_.resize(begin + 1);
    return;
  }
  std::vector<std::pair<std::int64_t, std::uint32_t>> timed(candidates_.size() - begin);
  std::transform(first, candidates_.end(), timed.begin(),
                 [this](std::uint32_t who) { return std::pair(due_time(who), who); });
  std::ranges::sort(timed);
  std::ranges::transform(timed, first, [](const auto& candidate) { return candidate.second; });
}

std::uint64_t ProgramSearch::work_of(std::size_t placed, std::size_t listed) const {
  const std::size_t looks = programs_.size() + optional_.size() + state_.size() + placed;
  return (4 * looks) + ((sorting_work + awaited_.size()) * listed);
}

}  // namespace quorate::sim
