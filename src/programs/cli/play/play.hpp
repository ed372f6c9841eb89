#pragma once

namespace CLI {
class App;
}

namespace quorate::cli {

// Adds `quorate play`, which serves the playground on loopback until SIGINT or SIGTERM, and sets the exit code.
void add_play(CLI::App& app, int& exit_code);

}  // namespace quorate::cli
