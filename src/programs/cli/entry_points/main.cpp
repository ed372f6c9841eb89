// The entry point of the whole quorate binary.

#include "programs/cli/commands.hpp"
#include "programs/cli/lab/lab.hpp"
#include "programs/cli/play/play.hpp"

int main(int count, char** arguments) {
  namespace cli = quorate::cli;
  return cli::run_commands(count, arguments, {cli::add_sim, cli::add_lab, cli::add_play});
}
