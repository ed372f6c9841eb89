#include "programs/cli/help_format.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <utility>

#include "programs/cli/connect/flags.hpp"
#include "programs/cli/manual/catalog.hpp"
#include "programs/cli/manual/notes.hpp"
#include "programs/cli/manual/prose.hpp"
#include "support/base/text.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t line_columns = 80;
constexpr std::size_t description_column = 30;  // CLI11's default.

bool is_connection_group(std::string_view group) {
  return group == connection_flag_group || group == tls_flag_group || group == sasl_flag_group;
}

std::vector<std::string> command_path(const CLI::App* app) {
  std::vector<std::string> path;
  for (const CLI::App* level = app; level != nullptr; level = level->get_parent()) {
    path.insert(path.begin(), level->get_name());
  }
  return path;
}

// Collapses repeated blank lines. CLI11 leaves one for each group that is not shown.
std::string without_double_gaps(std::string text) {
  for (std::size_t gap = text.find("\n\n\n"); gap != std::string::npos; gap = text.find("\n\n\n", gap)) {
    text.erase(gap, 1);
  }
  return text;
}

}  // namespace

std::string wrap_help(std::string_view text) {
  std::string wrapped;
  while (!text.empty()) {
    const std::string_view line = take_field(text, '\n');
    wrapped += wrap_line(line, line_columns, line.starts_with("  ") ? description_column : 0);
  }
  return wrapped;
}

std::string HelpFormat::make_group(std::string group, bool is_positional,
                                   std::vector<const CLI::Option*> options) const {
  return group == unlisted_group || is_connection_group(group)
             ? ""
             : CLI::Formatter::make_group(std::move(group), is_positional, std::move(options));
}

std::string HelpFormat::make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const {
  if (app->get_parent() != nullptr) {
    return CLI::Formatter::make_subcommands(app, mode);
  }
  std::string text;
  for (const manual::CatalogGroup& group : manual::command_catalog()) {
    text += fmt::format("\n{}:\n", group.title);
    for (const manual::CatalogEntry& entry : group.entries) {
      text += fmt::format("  {:<30}  {}\n", entry.example, entry.summary);
    }
  }
  return text +
         "\nquorate help COMMAND shows the options of a command, and more examples.\nquorate help connection shows how "
         "to name a cluster and log in.\nman quorate and docs/command-line.md say what the commands have in "
         "common.\nTo learn how consensus works, take the course in docs/course/README.md.\n";
}

std::string HelpFormat::make_usage(const CLI::App* app, std::string name) const {
  std::string text = CLI::Formatter::make_usage(app, std::move(name));
  const std::vector<std::string> examples = manual::examples_of(command_path(app));
  for (const std::string& example : examples) {
    text += fmt::format("{}  {}\n", &example == examples.data() ? "\nExamples:\n" : "", example);
  }
  return text;
}

std::string HelpFormat::make_footer(const CLI::App* app) const {
  std::string names;
  for (const CLI::App* level = app; level != nullptr;
       level = level->get_fallthrough() ? level->get_parent() : nullptr) {
    for (const CLI::Option* option : level->get_options()) {
      if (option->get_group() == connection_flag_group) {
        const std::string fallback = option->get_default_str();
        names += fmt::format("--{}{}{}, ", option->get_lnames().front(), fallback.empty() ? "" : "=", fallback);
      }
    }
  }
  const std::string pointer =
      fmt::format("\nConnection options (see quorate help connection): {}and those for TLS and SASL.\n", names);
  const std::vector<std::string> path = command_path(app);
  return (names.empty() ? "" : pointer) +
         manual::prose_for_terminal(fmt::format("{}\n\n{}\n\nExit codes: {}. See docs/exit-codes.md.",
                                                manual::note_on(path), app->get_footer(), manual::exit_codes_of(path)));
}

std::string HelpFormat::make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const {
  return wrap_help(without_double_gaps(CLI::Formatter::make_help(app, std::move(name), mode)));
}

std::string connection_help() {
  CLI::App topic;
  ConnectionOptions options;
  topic.set_help_flag();
  add_connection_flags(topic, options);
  add_admin_option(topic, options);
  const CLI::Formatter format;
  std::string text =
      "These options name a cluster and log in to it. They go after the command, whose help lists those that it takes, "
      "with its own timeouts.\n";
  for (const std::string group : {connection_flag_group, tls_flag_group, sasl_flag_group}) {
    const auto is_in_group = [&group](const CLI::Option* option) { return option->get_group() == group; };
    text += format.make_group(group, /*is_positional=*/false, std::as_const(topic).get_options(is_in_group));
  }
  for (const manual::Note& topic_note : manual::connection_topics()) {
    text += fmt::format("\n{}:\n{}", topic_note.subject, manual::prose_for_terminal(topic_note.text));
  }
  return wrap_help(text);
}

}  // namespace quorate::cli
