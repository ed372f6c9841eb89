// The entry point of the lab alone, which has the commands lab and play.

#include <algorithm>
#include <string>
#include <vector>

#include "programs/cli/command_line.hpp"
#include "programs/cli/lab/lab.hpp"
#include "programs/cli/play/play.hpp"

int main(int count, char** arguments) {
  namespace cli = quorate::cli;
  return cli::run_command_line([&](CLI::App& app, int& exit_code) {
    cli::add_lab(app, exit_code);
    cli::add_play(app, exit_code);
    const std::vector<std::string> words(arguments + std::min(count, 1), arguments + count);
    return cli::CommandLine{.given = words, .translated = words};
  });
}
