#pragma once

// How the help presents the commands: in groups, and each with an example.

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::manual {

struct CatalogEntry {
  // An example command line that begins with the command's name. It must fit beside the summary in 80 columns.
  std::string_view example;
  std::string_view summary;

  [[nodiscard]] std::string_view name() const { return example.substr(0, example.find(' ')); }
};

struct CatalogGroup {
  std::string_view title;
  std::vector<CatalogEntry> entries;
};

// The commands directly below `quorate`.
[[nodiscard]] const std::vector<CatalogGroup>& command_catalog();

// Returns example command lines for a command such as {"quorate", "members", "add"} and its subcommands.
[[nodiscard]] std::vector<std::string> examples_of(std::span<const std::string> path);

// Returns a command's exit codes, such as "0 success; 1 failure; 2 invalid arguments". See docs/exit-codes.md.
[[nodiscard]] std::string_view exit_codes_of(std::span<const std::string> path);

}  // namespace quorate::cli::manual
