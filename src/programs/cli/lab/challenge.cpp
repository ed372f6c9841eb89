#include "programs/cli/lab/challenge.hpp"

#include <cstdint>
#include <cstdio>
#include <fmt/ranges.h>
#include <iterator>
#include <utility>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/cli/lab/catalog.hpp"
#include "programs/cli/lab/story.hpp"
#include "simulation/lab/challenges/grade.hpp"
#include "simulation/lab/challenges/rules.hpp"
#include "support/base/display/visible.hpp"
#include "support/base/excerpt.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t challenge_story_lines_max = 60;

std::string challenge_command(const lab::Challenge& challenge) {
  return "quorate lab challenge " + challenge.name;
}

std::string challenge_paragraphs(const lab::Words& paragraphs) {
  return list_of(paragraphs, [](const std::string& each) { return "\n" + lab::wrap_words("", each); }, "");
}

// Puts `prefix` before each line of a text that ends with a newline.
std::string prefix_challenge_lines(std::string_view prefix, const std::string& text) {
  lab::Words lines = lab::split_at(text, '\n');
  lines.pop_back();
  return list_of(
      lines, [&](const std::string& line) { return fmt::format("{}{}\n", line.empty() ? "" : prefix, line); }, "");
}

std::string list_challenges() {
  constexpr std::string_view row = "{:29}{:8}{:23}{}\n";
  std::string text = fmt::format(row, "challenge", "level", "subject", "task");
  for (const lab::Challenge& challenge : lab::challenges()) {
    text += fmt::format(row, challenge.name, challenge.level, challenge.subject, challenge.title);
  }
  return text + fmt::format("\nStart with: {}\n", challenge_command(lab::challenges().front()));
}

Result<std::string> describe_challenge_opening(const lab::Challenge& challenge) {
  lab::Scenario opening = challenge.opening;
  opening.title.clear();
  lab::Listeners listeners;
  listeners.wants_story = true;
  const auto session = lab::Session::open(*challenge.protocol, std::move(opening), std::move(listeners));
  if (!session) {
    return std::unexpected(session.error());
  }
  if (const auto finished = (*session)->finish(); !finished) {
    return std::unexpected(finished.error());
  }
  return "\nWhere you start\n" + prefix_challenge_lines("  ", format_lab_story(**session, SIZE_MAX));
}

std::string how_to_answer_challenge(const lab::Challenge& challenge) {
  std::string text = catalog_section("What you can write", lab::moves_of(challenge));
  if (!challenge.wants_history()) {
    text += "\n" +
            lab::wrap_words(
                "  ",
                fmt::format(
                    "A NODE is a name from the table above, or `leader` if the protocol has one at that moment. "
                    "NODES, FROM and TO can also be "
                    "a list such as S1,S2, or all. Words in [brackets] are optional. A TYPE of message is one of: {}.",
                    fmt::join(challenge.protocol->message_types, ", ")));
  }
  return text + fmt::format(
                    "\nHow to answer\n"
                    "  Write one {0} a line into a file, such as answer.txt. You can try as often as you like.\n"
                    "    {1} --answer answer.txt\n"
                    "  If you are stuck:\n"
                    "    {1} --hint 1\n"
                    "    {1} --solution\n"
                    "  To use a browser, run `quorate play` and add #challenge={2} to its address.\n",
                    challenge.wants_history() ? "operation" : "command", challenge_command(challenge), challenge.name);
}

Result<std::string> state_challenge(const lab::Challenge& challenge) {
  Result<std::string> opening = challenge.wants_history() ? std::string() : describe_challenge_opening(challenge);
  if (!opening) {
    return opening;
  }
  std::vector<lab::Named> goals;
  goals.reserve(challenge.goals.size());
  for (const lab::Goal& goal : challenge.goals) {
    goals.push_back({fmt::format("{}.", goals.size() + 1), goal.text});
  }
  std::string text = fmt::format("{} ({}, {})\n", challenge.title, challenge.subject, challenge.level);
  text += challenge_paragraphs(challenge.task) + *opening + catalog_section("Goals", goals);
  return text + catalog_section("Rules", catalog_items(lab::rules_of(challenge))) + how_to_answer_challenge(challenge);
}

Result<std::string> give_challenge_hints(const lab::Challenge& challenge, const std::string& number) {
  const auto parsed = lab::parse_in_range(number, 1, std::ssize(challenge.hints));
  if (!parsed) {
    return lab::invalid("--hint: " + parsed.error().message);
  }
  const auto count = static_cast<std::size_t>(*parsed);
  std::string text;
  for (std::size_t index = 0; index < count; ++index) {
    text += lab::wrap_words(fmt::format("Hint {} of {}: ", index + 1, challenge.hints.size()), challenge.hints[index]);
  }
  return text + fmt::format("\nFor more: {} {}\n", challenge_command(challenge),
                            count < challenge.hints.size() ? fmt::format("--hint {}", count + 1) : "--solution");
}

// The explanation is in comments, so that the whole text is an answer.
std::string give_challenge_solution(const lab::Challenge& challenge) {
  return challenge.solution + prefix_challenge_lines("# ", challenge_paragraphs(challenge.explanation));
}

std::string report_challenge_grade(const lab::Challenge& challenge, const lab::Grade& grade, bool is_verbose) {
  constexpr std::size_t verdict_bytes_max = 1500;  // The verdict may quote a line of any length.
  std::string text = lab::format_verdicts(grade.models);
  if (grade.attempt && grade.attempt->session() != nullptr) {
    text += format_lab_story(*grade.attempt->session(), is_verbose ? SIZE_MAX : challenge_story_lines_max);
  }
  text += text.empty() ? "" : "\n";
  for (std::size_t index = 0; index < challenge.goals.size(); ++index) {
    text += lab::wrap_words(fmt::format("[{}] {}. ", grade.goals_met[index] ? 'x' : ' ', index + 1),
                            challenge.goals[index].text);
  }
  text += challenge_paragraphs({visible_text(excerpt(grade.verdict, verdict_bytes_max))});
  if (!grade.is_solved) {
    text += fmt::format("\nFor a hint: {} --hint 1\n", challenge_command(challenge));
    return text + (is_verbose || challenge.wants_history() ? "" : "Add --verbose to see when each message arrives.\n");
  }
  text += challenge_paragraphs(challenge.explanation);
  const bool is_last = &challenge == &lab::challenges().back();
  return text + (is_last ? "" : fmt::format("\nNext: {}\n", challenge_command(*std::next(&challenge))));
}

Result<bool> print_challenge_text(const Result<std::string>& text, bool is_success = true) {
  if (!text) {
    return std::unexpected(text.error());
  }
  std::fputs(escape_controls(*text, Lines::keep).c_str(), stdout);
  return is_success;
}

Result<bool> grade_challenge_file(const lab::Challenge& challenge, const std::string& file, bool is_verbose) {
  const Result<std::string> answer = read_text_file(file, lab::answer_bytes_max);
  if (!answer) {
    return std::unexpected(answer.error());
  }
  lab::Listeners listeners;
  listeners.wants_story = true;
  listeners.wants_messages = is_verbose;
  const lab::Grade grade = lab::grade_answer(challenge, *answer, std::move(listeners));
  return print_challenge_text(report_challenge_grade(challenge, grade, is_verbose), grade.is_solved);
}

}  // namespace

Result<bool> run_lab_challenge(const LabChallengeOptions& options) {
  if (!options.name) {
    return print_challenge_text(list_challenges());
  }
  const auto found = lab::find_challenge(*options.name);
  if (!found) {
    return std::unexpected(found.error());
  }
  const lab::Challenge& challenge = **found;
  if (options.answer_file) {
    return grade_challenge_file(challenge, *options.answer_file, options.is_verbose);
  }
  if (options.hint) {
    return print_challenge_text(give_challenge_hints(challenge, *options.hint));
  }
  return print_challenge_text(options.wants_solution ? give_challenge_solution(challenge) : state_challenge(challenge));
}

}  // namespace quorate::cli
