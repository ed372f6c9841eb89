#pragma once

// Formats CLI11's help to fit a terminal of 80 columns.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// The group for options that the help omits. CLI11's built-in hidden group is unsuitable, because it also omits the
// options' names from error messages.
inline constexpr const char* unlisted_group = "Other settings";

class HelpFormat final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override;
  std::string make_group(std::string group, bool is_positional, std::vector<const CLI::Option*> options) const override;
  // Lists the top-level commands in the groups and order of manual::command_catalog().
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override;
  // Appends the command's examples to the usage line.
  std::string make_usage(const CLI::App* app, std::string name) const override;
  // Refers to the connection options, which make_group() leaves out, and adds the command's note and exit codes.
  std::string make_footer(const CLI::App* app) const override;
};

// The text of `quorate help connection`.
[[nodiscard]] std::string connection_help();

// Breaks long lines between words. The description of an option or command continues in the description column.
[[nodiscard]] std::string wrap_help(std::string_view text);

}  // namespace quorate::cli
