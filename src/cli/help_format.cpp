#include "cli/help_format.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <utility>

#include "base/text.hpp"
#include "cli/manual/catalog.hpp"

namespace quorate::cli {
namespace {

constexpr std::size_t line_columns = 80;
constexpr std::size_t description_column = 30;  // The library's own.

void append_wrapped(std::string& out, std::string_view line) {
  const std::size_t indent = line.starts_with("  ") ? description_column : 0;
  std::size_t margin = 0;
  while (margin + line.size() > line_columns) {
    const std::size_t space = line.rfind(' ', line_columns - margin);
    if (space == std::string_view::npos || margin + space <= indent) {
      break;  // One long word, or only the name of an option before it.
    }
    out.append(line.substr(0, space)).append("\n").append(indent, ' ');
    line.remove_prefix(space + 1);
    margin = indent;
  }
  out.append(line).append("\n");
}

}  // namespace

std::string wrap_help(std::string_view text) {
  std::string wrapped;
  while (!text.empty()) {
    append_wrapped(wrapped, take_field(text, '\n'));
  }
  return wrapped;
}

std::string HelpFormat::make_group(std::string group, bool is_positional,
                                   std::vector<const CLI::Option*> options) const {
  return group == unlisted_group ? "" : CLI::Formatter::make_group(std::move(group), is_positional, std::move(options));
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
  return text + "\nquorate help COMMAND shows the options of a command, and more examples.\n";
}

std::string HelpFormat::make_usage(const CLI::App* app, std::string name) const {
  std::vector<std::string> path;
  for (const CLI::App* level = app; level != nullptr; level = level->get_parent()) {
    path.insert(path.begin(), level->get_name());
  }
  std::string text = CLI::Formatter::make_usage(app, std::move(name));
  const std::vector<std::string> examples = manual::examples_of(path);
  for (const std::string& example : examples) {
    text += fmt::format("{}  {}\n", &example == examples.data() ? "\nExamples:\n" : "", example);
  }
  return text;
}

std::string HelpFormat::make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const {
  return wrap_help(CLI::Formatter::make_help(app, std::move(name), mode));
}

}  // namespace quorate::cli
