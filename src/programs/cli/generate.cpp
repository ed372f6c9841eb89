// quorate generate: man pages and shell completions, from the definitions of all commands.

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>

#include "programs/cli/commands.hpp"
#include "programs/cli/manual/command_tree.hpp"
#include "programs/cli/manual/completion.hpp"
#include "programs/cli/manual/man_page.hpp"
#include "programs/server/process/exit_codes.hpp"
#include "programs/server/process/version.hpp"

namespace quorate::cli {
namespace {

int cannot_generate(const std::string& target, const std::error_code& error) {
  std::fputs(fmt::format("quorate generate: cannot write {}: {}\n", target, error.message()).c_str(), stderr);
  return static_cast<int>(server::ExitCode::unexpected);
}

int write_man_pages(const manual::Command& root, const std::filesystem::path& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    return cannot_generate(directory.string(), error);
  }
  const std::string source = fmt::format("Quorate {}", server::version());
  const std::string committed(server::commit_date());  // "YYYY-MM-DD hh:mm UTC", or "unknown date".
  const std::string date = committed.ends_with("UTC") ? committed.substr(0, committed.find(' ')) : "";
  for (const manual::Command* command : manual::all_commands(root)) {
    const std::filesystem::path path = directory / manual::man_page_file(*command);
    std::ofstream file(path);
    file << manual::man_page(*command, source, date);
    file.close();
    if (!file) {
      return cannot_generate(path.string(), std::error_code(errno, std::generic_category()));
    }
  }
  return 0;
}

int print_completion(const std::string& script) {
  const bool is_written = std::fputs(script.c_str(), stdout) >= 0 && std::fflush(stdout) == 0;
  return is_written ? 0 : cannot_generate("standard output", std::error_code(errno, std::generic_category()));
}

}  // namespace

void add_generate(CLI::App& app, int& exit_code) {
  CLI::App* command = app.add_subcommand("generate", "Generate man pages or a shell completion script");
  command->require_subcommand(1);
  auto directory = std::make_shared<std::string>();
  CLI::App* man = command->add_subcommand("man", "Write a man page for every command");
  man->add_option("directory", *directory, "Where to write the pages; created if it does not exist")->required();
  man->callback(
      [&app, &exit_code, directory] { exit_code = write_man_pages(manual::describe_commands(app), *directory); });
  command->add_subcommand("bash", "Print the completion script for bash")->callback([&app, &exit_code] {
    exit_code = print_completion(manual::bash_completion(manual::describe_commands(app)));
  });
  command->add_subcommand("zsh", "Print the completion script for zsh")->callback([&app, &exit_code] {
    exit_code = print_completion(manual::zsh_completion(manual::describe_commands(app)));
  });
}

}  // namespace quorate::cli
