#include "simulation/sim/history/register_search.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {

RegisterSearch::RegisterSearch(std::span<const Operation> history, std::span<const History::Position> positions)
    : OrderSearch(history, positions), is_placed_(steps_.list.size()) {
  ensure(steps_.places <= 1, "a RegisterSearch covers at most one register");
  link_events(history);
}

// Builds the linked list of calls and answers in order of time. If a call and an answer have the same time, the call
// comes first, so that their operations count as concurrent (I-503).
void RegisterSearch::link_events(std::span<const Operation> history) {
  const auto count = static_cast<std::uint32_t>(steps_.list.size());
  call_.resize(count);
  answer_.resize(count);
  std::vector<std::uint32_t> answers;
  for (std::uint32_t step = 0; step < count; ++step) {
    if (steps_.list[step].is_optional) {
      optional_.push_back(step);
    } else {
      answers.push_back(step);
    }
  }
  const auto time = [&](std::uint32_t step) { return history[steps_.list[step].position].returned; };
  std::ranges::sort(answers, {}, [&time](std::uint32_t step) { return std::pair(time(step), step); });
  owner_.push_back(0);
  std::size_t answer = 0;
  const auto append = [this](std::uint32_t step) {
    owner_.push_back(step);
    return static_cast<Node>(owner_.size() - 1);
  };
  for (std::uint32_t step = 0; step < count; ++step) {
    const std::int64_t invoked = history[steps_.list[step].position].invoked;
    for (; answer < answers.size() && time(answers[answer]) < invoked; ++answer) {
      answer_[answers[answer]] = append(answers[answer]);
    }
    call_[step] = steps_.list[step].is_optional ? static_cast<Node>(owner_.size() - 1) : append(step);
  }
  for (; answer < answers.size(); ++answer) {
    answer_[answers[answer]] = append(answers[answer]);
  }
  const std::size_t nodes = owner_.size();
  next_.resize(nodes);
  previous_.resize(nodes);
  for (Node node = 0; node < nodes; ++node) {
    next_[node] = node + 1 == nodes ? 0 : node + 1;
    previous_[next_[node]] = node;
  }
}

std::uint32_t RegisterSearch::take(std::uint32_t step) {
  if (steps_.list[step].is_optional) {
    is_placed_[step] = true;
  } else {
    // settle() calls this while it iterates over the list, and continues from the call node's `next_`. Unlink the
    // answer first, so that this link never points to the removed answer.
    for (const Node node : {answer_[step], call_[step]}) {
      next_[previous_[node]] = next_[node];
      previous_[next_[node]] = previous_[node];
    }
  }
  return step;
}

void RegisterSearch::put_back(std::uint32_t step) {
  if (steps_.list[step].is_optional) {
    is_placed_[step] = false;
    return;
  }
  for (const Node node : {call_[step], answer_[step]}) {
    next_[previous_[node]] = node;
    previous_[next_[node]] = node;
  }
}

// Besides placing steps as OrderSearch::settle() requires, this recomputes `first_answer_` and `open_`.
bool RegisterSearch::settle() {
  open_.clear();
  for (Node node = next_[0]; node != 0; node = next_[node]) {
    const std::uint32_t step = owner_[node];
    if (node == answer_[step]) {
      first_answer_ = node;
      return false;
    }
    if (steps_.list[step].sets_nothing() && steps_.list[step].fits(state())) {
      place(step);
    } else {
      open_.push_back(step);
    }
  }
  return true;
}

// Visits the optional steps that have been called and are not placed. It skips those that no remaining step could
// observe, because placing them makes no difference.
template <class Visit>
void RegisterSearch::for_each_open_optional(Visit visit) const {
  for (const std::uint32_t step : optional_) {
    if (call_[step] >= first_answer_) {
      break;
    }
    if (!is_placed_[step] && demand_.is_wanted(steps_.list[step])) {
      visit(step);
    }
  }
}

void RegisterSearch::write_configuration(std::vector<std::uint32_t>& words) const {
  words.insert(words.end(), {std::to_underlying(state()), first_answer_});
  words.insert(words.end(), open_.begin(), open_.end());
  for_each_open_optional([&words](std::uint32_t step) { words.push_back(step); });
}

// Lists the steps that may come next. First come the step with the earliest answer and the steps that write the value
// it needs. The rest follow in call order, with optional steps last.
void RegisterSearch::list_candidates() {
  const std::size_t begin = candidates_.size();
  const std::uint32_t due = owner_[first_answer_];
  if (demand_.is_lost(steps_.list[due], state())) {
    return;
  }
  for (const std::uint32_t step : open_) {
    if (!steps_.list[step].sets_nothing() && demand_.is_free(steps_.list[step], state())) {
      candidates_.push_back(step);
      return;
    }
  }
  const auto offer = [this](std::uint32_t step) {
    const Step& offered = steps_.list[step];
    if (offered.fits(state()) && !offered.sets_nothing() && !demand_.would_strand(offered, state())) {
      candidates_.push_back(step);
    }
  };
  std::ranges::for_each(open_, offer);
  for_each_open_optional(offer);
  const ValueId awaited = steps_.list[due].needs;
  const auto rank = [&](std::uint32_t step) {
    const bool is_awaited = step == due || (awaited != no_value && steps_.list[step].sets == awaited);
    return std::tuple(!is_awaited, steps_.list[step].is_optional, step);
  };
  std::ranges::sort(candidates_.begin() + static_cast<std::ptrdiff_t>(begin), candidates_.end(), {}, rank);
}

std::uint64_t RegisterSearch::work_of(std::size_t placed, std::size_t listed) const {
  return (2 * (open_.size() + optional_.size() + placed)) + (sorting_work * listed);
}

}  // namespace quorate::sim
