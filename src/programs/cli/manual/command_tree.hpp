#pragma once

// The command definitions as plain data, from which man pages and shell completions are generated.

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace quorate::cli::manual {

// An option, or a positional argument.
struct Parameter {
  std::vector<std::string> names;  // "-c", "--config"; a positional argument has one name, without dashes.
  std::string description;
  std::string group;       // The heading under which --help lists it.
  std::string value_name;  // "TEXT", "UINT"; empty for a flag.
  std::string default_value;
  std::string environment_variable;  // The variable that supplies the value if the option is not given.
  std::vector<std::string> choices;  // Empty unless only these values are accepted.
  bool is_required = false;
  bool is_repeatable = false;
};

struct Command {
  std::vector<std::string> path;  // {"quorate", "members", "add"}
  std::vector<std::string> aliases;
  std::string description;
  std::string footer;
  std::vector<Parameter> options;  // Includes the options inherited from the parent command.
  std::vector<Parameter> arguments;
  std::vector<Command> subcommands;
  bool needs_subcommand = false;
};

// Converts the CLI11 definitions, leaving out hidden commands and options.
[[nodiscard]] Command describe_commands(const CLI::App& app);

// Returns pointers to `root` and every command below it, each parent before its subcommands.
[[nodiscard]] std::vector<const Command*> all_commands(const Command& root);

}  // namespace quorate::cli::manual
