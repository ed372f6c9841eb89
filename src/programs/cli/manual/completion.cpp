#include "programs/cli/manual/completion.hpp"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <string_view>
#include <vector>

#include "support/base/display/shell_word.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::cli::manual {
namespace {

// Both scripts refer to a command by its position in this list, so no command name has to be a shell identifier.
using CommandList = std::vector<const Command*>;

std::ptrdiff_t position_in(const CommandList& commands, const Command& command) {
  return std::ranges::find(commands, &command) - commands.begin();
}

std::string shell_words(const std::vector<std::string>& texts, std::string_view separator) {
  std::string out;
  for (std::string text : texts) {
    std::ranges::replace_if(text, [](unsigned char c) { return c < ' '; }, ' ');
    out.append(out.empty() ? "" : separator).append(in_single_quotes(text));
  }
  return out;
}

// A case pattern for the name and the aliases of a command.
std::string command_pattern(const Command& command) {
  std::vector<std::string> names = command.aliases;
  names.insert(names.begin(), command.path.back());
  return shell_words(names, "|");
}

std::string completion_function(const Command& root) {
  std::string name = "_" + root.path.front();
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  return name;
}

// The branch for one command in the lookup function of the bash script.
std::string bash_branch(const CommandList& commands, const Command& command) {
  std::vector<std::string> options;
  std::vector<std::string> words;
  std::string cases;
  for (const Parameter& option : command.options) {
    options.insert(options.end(), option.names.begin(), option.names.end());
    if (!option.value_name.empty()) {
      cases += fmt::format("        {}) takes_value=1 values=({}) ;;\n", shell_words(option.names, "|"),
                           shell_words(option.choices, " "));
    }
  }
  for (const Command& subcommand : command.subcommands) {
    words.push_back(subcommand.path.back());
    cases += fmt::format("        {}) command={} ;;\n", command_pattern(subcommand), position_in(commands, subcommand));
  }
  for (const Parameter& argument : command.arguments) {
    words.insert(words.end(), argument.choices.begin(), argument.choices.end());
  }
  return fmt::format("    {})\n      options=({})\n      words=({})\n      case $1 in\n{}      esac ;;\n",
                     position_in(commands, command), shell_words(options, " "), shell_words(words, " "), cases);
}

// Candidates are compared in a loop because `compgen -W` would expand them.
constexpr std::string_view bash_script = R"(# bash completion, generated from the command definitions.

# Sets what the current command accepts, and interprets the word $1 as one of its options or subcommands.
{function}_lookup() {{
  case $command in
{branches}  esac
}}

{function}() {{
  local command=0 takes_value=0 at word current=${{COMP_WORDS[COMP_CWORD]}}
  local -a options=() words=() values=()
  for ((at = 1; at < COMP_CWORD; at++)); do
    word=${{COMP_WORDS[at]}}
    if ((!takes_value)); then
      {function}_lookup "$word"
    elif [[ $word != = ]]; then  # Bash splits --name=value into three words.
      takes_value=0
    fi
  done
  {function}_lookup ''
  if ((takes_value)); then
    words=("${{values[@]}}")
    [[ $current != = ]] || current=
  elif [[ $current == -* ]]; then
    words=("${{options[@]}}")
  fi
  COMPREPLY=()
  for word in "${{words[@]}}"; do
    if [[ $word == "$current"* ]]; then
      printf -v word %q "$word"
      COMPREPLY+=("$word")
    fi
  done
}}

complete -o default -F {function} {program}
)";

std::string with_backslashes(std::string_view text, std::string_view special) {
  std::string out;
  for (const char c : text) {
    out.append(special.contains(c) ? "\\" : "").push_back(c);
  }
  return out;
}

std::string zsh_text(std::string_view text) {
  return with_backslashes(text, "\\[]:$`");
}

// Returns the ":message:action" part of an _arguments specification. The choices are escaped, because zsh evaluates
// them.
std::string zsh_value(const std::string& message, const Parameter& parameter) {
  std::vector<std::string> choices;
  choices.reserve(parameter.choices.size());
  for (const std::string& choice : parameter.choices) {
    choices.push_back(with_backslashes(choice, " \\[](){}<>:;$`'\"&|*?#~=!^"));
  }
  const bool is_number =
      parameter.value_name == "INT" || parameter.value_name == "UINT" || parameter.value_name == "FLOAT";
  const std::string otherwise = is_number ? " " : "_files";
  return fmt::format(":{}:{}", zsh_text(message),
                     choices.empty() ? otherwise : fmt::format("({})", fmt::join(choices, " ")));
}

std::vector<std::string> zsh_specifications(const Command& command) {
  std::vector<std::string> specifications;
  for (const Parameter& option : command.options) {
    const bool takes_value = !option.value_name.empty();
    for (const std::string& name : option.names) {
      const std::string_view joint = name.starts_with("--") ? "=" : "+";
      specifications.push_back(fmt::format("{}{}{}[{}]{}", option.is_repeatable ? "*" : "", zsh_text(name),
                                           takes_value ? joint : "", zsh_text(option.description),
                                           takes_value ? zsh_value(option.value_name, option) : ""));
    }
  }
  if (!command.subcommands.empty()) {
    specifications.insert(specifications.end(), {": :->command", "*:: :->arguments"});
    return specifications;
  }
  for (const Parameter& argument : command.arguments) {
    const std::string_view optional = argument.is_required ? "" : ":";
    specifications.push_back(
        fmt::format("{}{}", argument.is_repeatable ? "*" : optional, zsh_value(argument.names.front(), argument)));
    if (argument.is_repeatable) {
      break;  // A repeatable argument consumes all remaining words.
    }
  }
  return specifications;
}

constexpr std::string_view zsh_dispatch = R"(  case $state in
    command)
      local -a subcommands=(
        {subcommands}
      )
      _describe -t commands command subcommands && ret=0 ;;
    arguments)
      case $words[1] in
{cases}      esac ;;
  esac
)";

std::string zsh_function(const CommandList& commands, const Command& command) {
  const std::string prefix = completion_function(*commands.front());
  std::string out = fmt::format(
      "{}_{}() {{\n  local curcontext=$curcontext state state_descr line ret=1\n  local -A opt_args\n"
      "  _arguments -C -S : \\\n    {} && ret=0\n",
      prefix, position_in(commands, command), shell_words(zsh_specifications(command), " \\\n    "));
  std::vector<std::string> subcommands;
  std::string cases;
  for (const Command& subcommand : command.subcommands) {
    subcommands.push_back(with_backslashes(subcommand.path.back(), "\\:") + ":" +
                          with_backslashes(subcommand.description, "\\"));
    cases += fmt::format("        {}) {}_{} && ret=0 ;;\n", command_pattern(subcommand), prefix,
                         position_in(commands, subcommand));
  }
  if (!subcommands.empty()) {
    out += fmt::format(zsh_dispatch, fmt::arg("subcommands", shell_words(subcommands, "\n        ")),
                       fmt::arg("cases", cases));
  }
  return out + "  return ret\n}\n\n";
}

constexpr std::string_view zsh_script = R"(#compdef {name}
# zsh completion, generated from the command definitions.

{functions}compdef {function}_0 {program}
if [[ $funcstack[1] == {function} ]]; then  # Autoloaded for a completion that is under way.
  {function}_0 "$@"
fi
)";

}  // namespace

std::string bash_completion(const Command& root) {
  const CommandList commands = all_commands(root);
  const std::string branches = list_of(commands, [&](const Command* each) { return bash_branch(commands, *each); }, "");
  return fmt::format(bash_script, fmt::arg("function", completion_function(root)), fmt::arg("branches", branches),
                     fmt::arg("program", in_single_quotes(root.path.front())));
}

std::string zsh_completion(const Command& root) {
  const CommandList commands = all_commands(root);
  const std::string functions =
      list_of(commands, [&](const Command* each) { return zsh_function(commands, *each); }, "");
  return fmt::format(zsh_script, fmt::arg("name", root.path.front()), fmt::arg("functions", functions),
                     fmt::arg("function", completion_function(root)),
                     fmt::arg("program", in_single_quotes(root.path.front())));
}

}  // namespace quorate::cli::manual
