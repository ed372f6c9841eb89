#include "simulation/lab/framework/expectation.hpp"

#include <algorithm>

#include "simulation/lab/framework/commands.hpp"

namespace quorate::lab {
namespace {

constexpr std::string_view relation_characters = "=!<>";

struct Comparison {
  std::string key;
  std::string relation;
  std::string value;
};

Result<Comparison> parse_comparison(const std::string& word) {
  const std::size_t at = word.find_first_of(relation_characters);
  if (at != 0 && at != std::string::npos) {
    const std::size_t length = word[at] != '=' && word.substr(at + 1, 1) == "=" ? 2 : 1;
    Comparison comparison{
        .key = word.substr(0, at), .relation = word.substr(at, length), .value = word.substr(at + length)};
    if (comparison.relation.ends_with('=') && (word[at] == '=' || word[at] == '!')) {
      return comparison;
    }
    if (word[at] != '!' && parse_quantity(comparison.value)) {
      return comparison;
    }
  }
  return invalid(fmt::format("'{}' is not a comparison such as role=leader, role!=leader or term>=2", word));
}

bool holds(const Comparison& comparison, const std::string& found) {
  const std::string& relation = comparison.relation;
  const auto left = parse_quantity(found);
  const auto right = parse_quantity(comparison.value);
  const bool is_equal = left && right ? *left == *right : found == comparison.value;
  if (relation == "=" || relation == "!=") {
    return is_equal == (relation == "=");
  }
  if (!left || !right) {
    return false;
  }
  return is_equal ? relation.ends_with('=') : (*left < *right) == relation.starts_with('<');
}

// Describes the field that fails the first unmet comparison. Returns an empty text if all comparisons hold.
std::string mismatch(const Fields& fields, const std::vector<Comparison>& comparisons) {
  for (const Comparison& comparison : comparisons) {
    const auto found = std::ranges::find(fields.all(), comparison.key, &Fields::Field::key);
    if (found == fields.all().end()) {
      return "no " + comparison.key;
    }
    // A condition may name servers as stories do, or give their numbers.
    const std::string& shown = found->shown.empty() ? found->text : found->shown;
    if (!holds(comparison, comparison.value == shown ? shown : found->text)) {
      return comparison.key + "=" + shown;
    }
  }
  return {};
}

Result<std::string> evaluate_nodes(const Simulation& simulation, const std::string& who,
                                   const std::vector<Comparison>& comparisons) {
  const bool is_any = who == "some";
  const auto ids = parse_nodes(simulation, is_any ? "all" : who);
  if (!ids) {
    return ids.error().code == ErrorCode::not_found ? Result<std::string>(ids.error().message)
                                                    : std::unexpected(ids.error());
  }
  Words keys(comparisons.size());
  std::ranges::transform(comparisons, keys.begin(), &Comparison::key);
  for (const Id id : *ids) {
    const std::string found = mismatch(simulation.state(id, keys), comparisons);
    if (is_any && found.empty()) {
      return std::string();
    }
    if (!is_any && !found.empty()) {
      return fmt::format("{} has {}", simulation.name(id), found);
    }
  }
  return std::string(is_any ? "no node is in that state" : "");
}

// A counter appears among the facts when it is first counted, and is 0 until then. Any other missing key, such as a
// misspelt one, satisfies no comparison.
Result<std::string> evaluate_facts(const Simulation& simulation, const std::vector<Comparison>& comparisons) {
  constexpr std::string_view by_type = "messages.";
  const Protocol& protocol = simulation.protocol();
  Fields facts = simulation.facts();
  for (const Comparison& comparison : comparisons) {
    const std::string& key = comparison.key;
    if (key.starts_with(by_type)) {
      if (const auto known = check_message_type(protocol, key.substr(by_type.size())); !known) {
        return std::unexpected(known.error());
      }
    }
    if (!facts.find(key) && (key.starts_with(by_type) || std::ranges::count(protocol.counters, key) > 0)) {
      facts.add(key, 0);
    }
  }
  const std::string found = mismatch(facts, comparisons);
  return found.empty() ? found : "the run has " + found;
}

Result<std::string> evaluate_violation(const Simulation& simulation, const Words& words) {
  const std::vector<Named>& invariants = simulation.protocol().invariants;
  if (words.size() != 2 || std::ranges::find(invariants, words[1], &Named::name) == invariants.end()) {
    return invalid(fmt::format("{} has no invariant '{}'; `quorate lab explain {}` lists them",
                               simulation.protocol().name, join(words, 1), simulation.protocol().name));
  }
  const std::vector<Violation>& violations = simulation.recorder().violations();
  const bool is_violated = std::ranges::find(violations, words[1], &Violation::invariant) != violations.end();
  return std::string(is_violated ? "" : "the invariant has held");
}

// A scenario may give the servers' numbers where the story has their names.
bool story_has(const std::vector<StoryLine>& story, const std::string& text) {
  const std::string numbered = with_server_numbers(text);
  const auto is_name = [](const std::string& word) {
    return word.starts_with('S') && with_server_numbers(word) != word;
  };
  const bool may_have_numbers =
      text.find_first_of("123456789") != std::string::npos && std::ranges::none_of(split_words(text), is_name);
  return std::ranges::any_of(story, [&](const StoryLine& line) {
    return line.text.contains(text) || (may_have_numbers && with_server_numbers(line.text).contains(numbered));
  });
}

}  // namespace

Result<std::string> evaluate(const Simulation& simulation, const Words& words) {
  if (words.size() > 1 && words[0] == "story") {
    return std::string(story_has(simulation.recorder().story(), join(words, 1)) ? "" : "the story has no such line");
  }
  if (!words.empty() && words[0] == "violation") {
    return evaluate_violation(simulation, words);
  }
  const bool has_nodes = !words.empty() && words[0].find_first_of(relation_characters) == std::string::npos;
  std::vector<Comparison> comparisons;
  for (std::size_t i = has_nodes ? 1 : 0; i < words.size(); ++i) {
    auto comparison = parse_comparison(words[i]);
    if (!comparison) {
      return std::unexpected(comparison.error());
    }
    comparisons.push_back(std::move(*comparison));
  }
  if (comparisons.empty()) {
    return invalid("a condition is `[NODES] KEY=VALUE...`, `story TEXT` or `violation INVARIANT`");
  }
  if (has_nodes) {
    return evaluate_nodes(simulation, words[0], comparisons);
  }
  return evaluate_facts(simulation, comparisons);
}

}  // namespace quorate::lab
