#include "simulation/lab/challenges/grade.hpp"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <map>
#include <utility>

#include "simulation/lab/challenges/rules.hpp"
#include "support/base/ensure.hpp"

namespace quorate::lab {
namespace {

std::string as_verdict_sentence(std::string clause) {
  clause[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(clause[0])));
  return clause.ends_with('.') || clause.ends_with(".\"") ? clause : clause + ".";
}

std::string unmet_goal(const Challenge& challenge, std::size_t index, const std::string& obstacle) {
  return fmt::format("goal {} is not reached: \"{}\" {}", index + 1, challenge.goals[index].text, obstacle);
}

Result<void> check_history_rules(const Challenge& challenge, const sim::History& history) {
  const auto operations = history.operations();
  if (operations.size() > challenge.operations_max) {
    return invalid(
        fmt::format("the history has {} operations, and the limit is {}", operations.size(), challenge.operations_max));
  }
  if (history.keys() > challenge.registers_max) {
    return invalid(
        fmt::format("the history has {} registers, and the limit is {}", history.keys(), challenge.registers_max));
  }
  for (const sim::Operation& one : operations) {
    // The checkers differ in which of the other operations they ignore, which is no difference between the models.
    if (one.kind == sim::Operation::Kind::compare_and_set || one.outcome != sim::Operation::Outcome::done) {
      return invalid(fmt::format("`{}` is not a read or write that succeeded", sim::describe(history, one)));
    }
    for (const sim::Operation& other : operations) {
      if (&one != &other && one.client == other.client && one.invoked < other.returned &&
          other.invoked < one.returned) {
        return invalid(fmt::format("a client makes one call at a time, but `{}` and `{}` overlap",
                                   sim::describe(history, one), sim::describe(history, other)));
      }
    }
  }
  return {};
}

// Whether every read returns the latest write, and no operation comes before one that had to precede it.
bool explains_history(const std::vector<const sim::Operation*>& order, bool respects_real_time) {
  std::map<sim::KeyId, std::int64_t> values;
  for (auto at = order.begin(); at != order.end(); ++at) {
    const sim::Operation& one = **at;
    const auto precedes = [&](const sim::Operation* other) {
      return other->client == one.client ? other->invoked < one.invoked
                                         : respects_real_time && other->returned < one.invoked;
    };
    if (one.kind == sim::Operation::Kind::write) {
      values[one.key] = one.value;
    } else if (values[one.key] != one.result) {
      return false;
    }
    if (std::any_of(at, order.end(), precedes)) {
      return false;
    }
  }
  return true;
}

// The checkers do not return the order that they have found. An answer is short enough to try all orders.
std::string describe_explaining_order(const sim::History& history, bool respects_real_time) {
  std::vector<const sim::Operation*> order;
  for (const sim::Operation& operation : history.operations()) {
    order.push_back(&operation);
  }
  while (!explains_history(order, respects_real_time)) {
    if (!std::ranges::next_permutation(order).found) {
      return {};
    }
  }
  Words steps;
  for (const sim::Operation* operation : order) {
    steps.push_back(fmt::format("`{}`", sim::describe(history, *operation)));
  }
  return fmt::format(" This order explains every read, and respects {}: {}.",
                     respects_real_time ? "real time" : "each client's own order", join(steps, 0, ", then "));
}

std::string explain_model_verdict(const sim::History& history, const ModelVerdict& found) {
  const std::string verdict = fmt::format("The checker says `{}: {}`.", found.model, found.verdict);
  if (found.verdict == "undecided") {
    return verdict + " Give each write a value of its own, other than 0.";
  }
  if (found.verdict == "yes") {
    return verdict + describe_explaining_order(history, found.model == "linearizable");
  }
  std::string reason;
  for (const std::string& line : split_at(found.reason, '\n')) {
    if (!line.empty()) {
      reason += (reason.empty() || reason.ends_with(':') ? " " : "; ") + join(split_words(line));
    }
  }
  return fmt::format("{} The history is{}.", verdict, reason);
}

// Empty if the goal is met. "undecided" meets neither "yes" nor "no".
std::string history_obstacle(const sim::History& history, const std::vector<ModelVerdict>& models, const Goal& goal) {
  for (const Words& condition : goal.conditions) {
    const auto found = std::ranges::find(models, std::string_view(condition.front()), &ModelVerdict::model);
    ensure(found != models.end(), "the goal of a built-in challenge names a consistency model");
    if (found->verdict != condition.back()) {
      return explain_model_verdict(history, *found);
    }
  }
  return {};
}

// These two fill in the grade's evidence. They return what a solution has spent, or why the answer is none.
Result<std::string> grade_history(const Challenge& challenge, std::string_view answer, Grade& grade) {
  const Result<sim::History> history = read_history(answer);
  if (!history) {
    return invalid(history.error().message + ". A line looks like `1 write x 5 @ 10..20` or `2 read x = 5 @ 15..30`");
  }
  if (const auto kept = check_history_rules(challenge, *history); !kept) {
    return std::unexpected(kept.error());
  }
  grade.models = check_models(*history);
  Result<std::string> outcome = count_with_noun(history->operations().size(), "operation");
  for (std::size_t index = 0; index < challenge.goals.size(); ++index) {
    const std::string obstacle = history_obstacle(*history, grade.models, challenge.goals[index]);
    grade.goals_met[index] = obstacle.empty();
    if (outcome && !obstacle.empty()) {
      outcome = invalid(unmet_goal(challenge, index, obstacle));
    }
  }
  return outcome;
}

Result<std::string> grade_run(const Challenge& challenge, std::string_view answer, Listeners listeners, Grade& grade) {
  grade.attempt = std::make_unique<Attempt>(challenge);
  Attempt& attempt = *grade.attempt;
  const Result<void> played = attempt.play(answer, std::move(listeners));
  std::fill_n(grade.goals_met.begin(), attempt.goals_reached(), true);
  if (attempt.goals_reached() == challenge.goals.size()) {
    return count_with_noun(attempt.faults(), "fault");
  }
  Words sentences;
  if (played) {
    sentences = attempt.unmatched_moves();
    sentences.insert(sentences.begin(), unmet_goal(challenge, attempt.goals_reached(), attempt.watch().explanation()));
    grade.missed_at = attempt.watch().missed_at();
  } else {
    sentences.push_back(as_verdict_sentence(played.error().message));
  }
  if (attempt.session() != nullptr && !attempt.session()->failures().empty()) {
    sentences.push_back(fmt::format("A wait timed out in {}.", attempt.session()->failures().front()));
  }
  return invalid(join(sentences));
}

}  // namespace

Grade grade_answer(const Challenge& challenge, std::string_view answer, Listeners listeners) {
  Grade grade;
  grade.goals_met.resize(challenge.goals.size());
  const Result<std::string> spent = challenge.wants_history()
                                        ? grade_history(challenge, answer, grade)
                                        : grade_run(challenge, answer, std::move(listeners), grade);
  grade.is_solved = spent.has_value();
  grade.verdict =
      spent ? fmt::format("Solved with {}.", *spent) : "Not solved. " + as_verdict_sentence(spent.error().message);
  return grade;
}

}  // namespace quorate::lab
