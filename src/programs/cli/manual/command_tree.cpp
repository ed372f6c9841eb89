#include "programs/cli/manual/command_tree.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::cli::manual {
namespace {

// Parses an option's accepted values out of its type name, the only place where CLI11 exposes them. The name looks like
// "TEXT:{a,b}" or "ENUM:value in {a->0,b->1} OR {0,1}".
std::vector<std::string> choices_in_type_name(const std::string& type_name) {
  const std::size_t open = type_name.find('{');
  const std::size_t close = type_name.find('}', open);
  std::vector<std::string> choices;
  if (close == std::string::npos) {
    return choices;
  }
  for (std::string_view rest = std::string_view(type_name).substr(open + 1, close - open - 1); !rest.empty();) {
    const std::string_view item = take_field(rest, ',');
    choices.emplace_back(item.substr(0, item.find("->")));
  }
  return choices;
}

// CLI11 appends a colon and the description of each check to the type. Only the types that it names itself, and the
// units, have such checks. Other names, such as "USER:PASSWORD", are the command's own and stay whole.
std::string value_name_in_type_name(const std::string& type_name) {
  constexpr auto checked_types =
      std::to_array<std::string_view>({"", "TEXT", "INT", "UINT", "FLOAT", "ENUM", "SECONDS", "MS", "US"});
  const std::string type = type_name.substr(0, type_name.find(':'));
  if (std::ranges::count(checked_types, type) == 0) {
    return type_name;
  }
  return type.empty() ? "VALUE" : type;
}

Parameter describe_parameter(const CLI::Option& option) {
  Parameter parameter;
  for (const std::string& name : option.get_snames()) {
    parameter.names.push_back("-" + name);
  }
  for (const std::string& name : option.get_lnames()) {
    parameter.names.push_back("--" + name);
  }
  if (parameter.names.empty()) {
    parameter.names.push_back(option.get_name(true));
  }
  parameter.description = option.get_description();
  parameter.group = option.get_group();
  parameter.environment_variable = option.get_envname();
  parameter.is_required = option.get_required();
  if (option.get_items_expected_max() > 0) {
    const std::string type_name = option.get_type_name();
    parameter.value_name = value_name_in_type_name(type_name);
    parameter.choices = choices_in_type_name(type_name);
    parameter.default_value = option.get_default_str();
    parameter.is_repeatable =
        option.get_expected_max() > 1 || option.get_multi_option_policy() == CLI::MultiOptionPolicy::TakeAll;
  }
  return parameter;
}

// Returns the subcommands that are not hidden. This includes option groups, which CLI11 stores as unnamed subcommands.
std::vector<const CLI::App*> visible_children(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* child) { return !child->get_group().empty(); });
}

void collect_parameters(const CLI::App& app, Command& command) {
  for (const CLI::Option* option : app.get_options()) {
    const bool is_help_of_group = app.get_name().empty() && option == app.get_help_ptr();
    if (!option->get_group().empty() && !is_help_of_group) {
      (option->nonpositional() ? command.options : command.arguments).push_back(describe_parameter(*option));
    }
  }
  for (const CLI::App* child : visible_children(app)) {
    if (child->get_name().empty()) {
      collect_parameters(*child, command);
    }
  }
}

void inherit_options(const Command& parent, Command& command) {
  for (Parameter option : parent.options) {
    std::erase_if(option.names, [&command](const std::string& name) {
      return std::ranges::any_of(command.options,
                                 [&name](const Parameter& own) { return std::ranges::count(own.names, name) > 0; });
    });
    if (!option.names.empty()) {
      command.options.push_back(std::move(option));
    }
  }
}

Command describe_below(const Command& parent, const CLI::App& app) {
  Command command;
  command.path = parent.path;
  command.path.push_back(app.get_name());
  command.aliases = app.get_aliases();
  command.description = app.get_description();
  command.footer = app.get_footer();
  command.needs_subcommand = app.get_require_subcommand_min() > 0;
  collect_parameters(app, command);
  if (app.get_fallthrough()) {
    inherit_options(parent, command);
  }
  for (const CLI::App* child : visible_children(app)) {
    if (!child->get_name().empty()) {
      command.subcommands.push_back(describe_below(command, *child));
    }
  }
  return command;
}

}  // namespace

Command describe_commands(const CLI::App& app) {
  return describe_below(Command{}, app);
}

std::vector<const Command*> all_commands(const Command& root) {
  std::vector<const Command*> commands{&root};
  for (const Command& subcommand : root.subcommands) {
    const std::vector<const Command*> below = all_commands(subcommand);
    commands.insert(commands.end(), below.begin(), below.end());
  }
  return commands;
}

}  // namespace quorate::cli::manual
