#pragma once

namespace CLI {
class App;
}

namespace quorate::cli {

// Adds `quorate lab` with its subcommands. Parsing runs the chosen one, which sets the exit code.
void add_lab(CLI::App& app, int& exit_code);

}  // namespace quorate::cli
