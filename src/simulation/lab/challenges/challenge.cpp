#include "simulation/lab/challenges/challenge.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "simulation/lab/built_in.hpp"
#include "simulation/lab/protocols.hpp"
#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::lab {
namespace {

// Reads one challenge file, which consists of `key: value` entries whose values continue on indented lines. The files
// are part of the binary, so a mistake in one is a bug and ends the process.
class ChallengeReader {
 public:
  explicit ChallengeReader(const BuiltInFile& file) : file_(file) {}

  Challenge read() && {
    challenge_.name = file_.name.substr(file_.name.find('-') + 1);  // The number before it only orders the files.
    for (const Entry& entry : entries()) {
      if (!read_plain(entry) && !read_goal(entry) && !read_commands(entry)) {
        refuse(fmt::format("the key '{}' is unknown or out of place", entry.key));
      }
    }
    for (const Goal& goal : challenge_.goals) {
      const auto lacks_conditions = [](const Miss& miss) { return miss.conditions.empty(); };
      if (!challenge_.wants_history() &&
          (goal.otherwise.empty() || std::ranges::any_of(goal.misses, lacks_conditions))) {
        refuse("each goal of a run needs `otherwise`, and each `miss` needs `once`");
      }
    }
    return std::move(challenge_);
  }

 private:
  struct Entry {
    std::string key;
    Words lines;
  };

  [[noreturn]] void refuse(std::string_view reason) const {
    fail(fmt::format("the built-in challenge {}: {}", file_.name, reason));
  }

  template <class Value>
  [[nodiscard]] Value required(Result<Value> result) const {
    if (!result) {
      refuse(result.error().message);
    }
    return std::move(*result);
  }

  [[nodiscard]] std::vector<Entry> entries() const {
    std::vector<Entry> found;
    for (const std::string& line : split_at(file_.text, '\n')) {
      const Words words = split_words(line);
      if (words.empty()) {
        continue;
      }
      const bool has_key = found.empty() || !line.starts_with(' ');
      if (has_key) {
        found.push_back(Entry{.key = words[0], .lines = {}});
      }
      if (std::string value = join(words, has_key ? 1 : 0); !value.empty()) {
        found.back().lines.push_back(std::move(value));
      }
    }
    return found;
  }

  bool read_plain(const Entry& entry) {
    constexpr std::int64_t limit_max = 100;
    const std::map<std::string_view, std::string*> texts = {
        {"title:", &challenge_.title}, {"subject:", &challenge_.subject}, {"level:", &challenge_.level}};
    const std::map<std::string_view, Words*> paragraphs = {
        {"task:", &challenge_.task}, {"hint:", &challenge_.hints}, {"explanation:", &challenge_.explanation}};
    const std::map<std::string_view, std::size_t*> limits = {{"faults:", &challenge_.faults_max},
                                                             {"operations:", &challenge_.operations_max},
                                                             {"registers:", &challenge_.registers_max}};
    const std::string value = join(entry.lines);
    if (texts.contains(entry.key)) {
      *texts.at(entry.key) = value;
    } else if (paragraphs.contains(entry.key)) {
      paragraphs.at(entry.key)->push_back(value);
    } else if (limits.contains(entry.key)) {
      *limits.at(entry.key) = static_cast<std::size_t>(required(parse_in_range(value, 0, limit_max)));
    } else {
      return false;
    }
    return true;
  }

  [[nodiscard]] std::vector<Words> conditions_in(const Entry& entry) const {
    std::vector<Words> conditions;
    for (const std::string& line : entry.lines) {
      if (line.starts_with("story ")) {
        refuse("a condition cannot rest on the story, because an answer can put any text there");
      }
      conditions.push_back(split_words(line));
    }
    return conditions;
  }

  bool read_goal(const Entry& entry) {
    std::vector<Goal>& goals = challenge_.goals;
    if (entry.key == "goal:") {
      goals.emplace_back().text = join(entry.lines);
    } else if (entry.key == "for:" && !goals.empty()) {
      goals.back().duration = required(parse_duration(join(entry.lines)));
    } else if (entry.key == "when:" && !goals.empty()) {
      goals.back().conditions = conditions_in(entry);
    } else if (entry.key == "miss:" && !goals.empty()) {
      goals.back().misses.emplace_back().text = join(entry.lines);
    } else if (entry.key == "once:" && !goals.empty() && !goals.back().misses.empty()) {
      goals.back().misses.back().conditions = conditions_in(entry);
    } else if (entry.key == "otherwise:" && !goals.empty()) {
      goals.back().otherwise = join(entry.lines);
    } else {
      return false;
    }
    return true;
  }

  bool read_commands(const Entry& entry) {
    const std::string text = join(entry.lines, 0, "\n") + "\n";
    if (entry.key == "solution:") {
      challenge_.solution = text;
    } else if (entry.key == "allow:") {
      challenge_.allowed = split_words(join(entry.lines));
    } else if (entry.key == "ending:") {
      challenge_.ending = entry.lines;
    } else if (entry.key == "opening:") {
      // The last command keeps Session::save() from merging the opening's last wait with the answer's first.
      Scenario opening = required(parse_scenario(text + "say Your turn.\n"));
      challenge_.protocol = required(find_protocol(opening.protocol));
      opening.setup = required(complete_setup(*challenge_.protocol, opening.setup));
      opening.title = challenge_.title;
      challenge_.opening = std::move(opening);
    } else {
      return false;
    }
    return true;
  }

  BuiltInFile file_;
  Challenge challenge_;
};

}  // namespace

const std::vector<Challenge>& challenges() {
  static const std::vector<Challenge> all = [] {
    return vector_of(built_in_challenge_files(), [](const BuiltInFile& file) { return ChallengeReader(file).read(); });
  }();
  return all;
}

Result<const Challenge*> find_challenge(std::string_view name) {
  for (const Challenge& challenge : challenges()) {
    if (challenge.name == name) {
      return &challenge;
    }
  }
  return invalid(
      fmt::format("there is no challenge '{}'. The challenges are: {}", name, list_of(challenges(), &Challenge::name)));
}

}  // namespace quorate::lab
