#pragma once

// The library's help, in lines that a terminal of 80 columns shows whole.

#include <CLI/CLI.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// The help leaves out the options of this group. CLI11's own hidden group would also drop their names from errors.
inline constexpr const char* unlisted_group = "Unlisted";

class HelpFormat final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* app, std::string name, CLI::AppFormatMode mode) const override;
  std::string make_group(std::string group, bool is_positional, std::vector<const CLI::Option*> options) const override;
  // The program's own commands are listed as the catalog has them.
  std::string make_subcommands(const CLI::App* app, CLI::AppFormatMode mode) const override;
  // The examples follow it.
  std::string make_usage(const CLI::App* app, std::string name) const override;
  // It begins with a pointer to the connection options, which make_group() leaves out.
  std::string make_footer(const CLI::App* app) const override;
};

// The text of `quorate help connection`.
[[nodiscard]] std::string connection_help();

// Adds its exit codes to the footer of `app` and of each command below it, unless that names them already.
void add_exit_codes(CLI::App& app);

// Breaks long lines between words. What belongs to an option or a command goes on below its description.
[[nodiscard]] std::string wrap_help(std::string_view text);

}  // namespace quorate::cli
