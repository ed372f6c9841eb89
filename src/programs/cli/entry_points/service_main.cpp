// The entry point of the service alone, which has every command but sim, lab and play.

#include "programs/cli/commands.hpp"

int main(int count, char** arguments) {
  return quorate::cli::run_commands(count, arguments, {});
}
