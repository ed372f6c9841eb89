#include "programs/cli/mistakes.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/manual/suggestions.hpp"
#include "support/base/excerpt.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::cli {
namespace {

// Returns `app`, followed by the chain of subcommands that the parser has recognized.
std::vector<const CLI::App*> parsed_commands(const CLI::App& app) {
  std::vector<const CLI::App*> commands{&app};
  while (!commands.back()->get_subcommands().empty()) {
    commands.push_back(commands.back()->get_subcommands().front());
  }
  return commands;
}

std::vector<std::string> subcommand_names(const CLI::App& parent) {
  std::vector<std::string> names;
  for (const CLI::App* command :
       parent.get_subcommands([](const CLI::App* each) { return !each->get_name().empty(); })) {
    names.push_back(command->get_name());
  }
  return names;
}

std::vector<std::string> option_names(std::span<const CLI::App* const> commands) {
  std::vector<std::string> names;
  for (const CLI::App* command : commands) {
    for (const CLI::Option* option : command->get_options()) {
      for (const std::string& name : option->get_lnames()) {
        names.push_back("--" + name);
      }
      for (const std::string& name : option->get_snames()) {
        names.push_back("-" + name);
      }
    }
  }
  return names;
}

}  // namespace

std::string describe_unknown_command(const CLI::App& parent, const std::string& path,
                                     std::span<const std::string> words) {
  const std::vector<std::string> names = subcommand_names(parent);
  const std::string& word = words.front();
  const std::string meant = parent.get_parent() == nullptr
                                ? manual::suggest_command(word, words.size() > 1 ? words[1] : "", names)
                                : manual::suggest_subcommand(word, names);
  // Some commands, such as `sessions`, print their list when run without a subcommand.
  const bool lists = (word == "list" || word == "ls") && !names.empty() && parent.get_require_subcommand_min() == 0;
  const std::string advice = !meant.empty()  ? fmt::format("Did you mean '{} {}'? See", path, meant)
                             : lists         ? fmt::format("Did you mean '{}'? See", path)
                             : names.empty() ? "It has no subcommands; see"
                                             : fmt::format("The commands are: {}; see", fmt::join(names, ", "));
  return fmt::format("{0}: unknown command '{1}'. {2} {0} --help\n", path, for_stderr(excerpt(word)), advice);
}

std::string describe_unknown_subcommand(const CLI::App& app) {
  const std::vector<const CLI::App*> commands = parsed_commands(app);
  const std::vector<std::string> rest = app.remaining(/*recurse=*/true);
  if (commands.size() < 2 || subcommand_names(*commands.back()).empty() || rest.empty() ||
      rest.front().starts_with('-')) {
    return "";
  }
  const std::string path = list_of(commands, &CLI::App::get_name, " ");
  return describe_unknown_command(*commands.back(), path, rest);
}

std::string suggest_options(const CLI::App& app, std::span<const std::string> words) {
  const std::vector<const CLI::App*> commands = parsed_commands(app);
  if (commands.size() < 2) {
    return words.front() == "-server"
               ? "Did you mean 'quorate shell -server'? It takes the options and commands of zkCli.\n"
               : "";
  }
  std::string lines =
      words.front().starts_with('-')
          ? fmt::format("Options go after the command, as in 'quorate {} [OPTIONS]'.\n", commands[1]->get_name())
          : "";
  const std::vector<std::string> names = option_names(std::span(commands).subspan(1));
  for (const std::string& word : std::span(words.begin(), std::ranges::find(words, "--"))) {
    const std::string option = word.substr(0, word.find('='));
    if (!option.starts_with('-') || std::ranges::count(names, option) > 0) {
      continue;
    }
    if (const std::string meant = manual::suggest_option(commands[1]->get_name(), option, names); !meant.empty()) {
      lines += fmt::format("Did you mean '{}' in place of {}?\n", meant, for_stderr(option));
    }
  }
  return lines;
}

}  // namespace quorate::cli
