#pragma once

// Completion scripts for bash and zsh. They complete commands at any depth, options, the values of options that accept
// a fixed set, and file names.

#include <string>

#include "programs/cli/manual/command_tree.hpp"

namespace quorate::cli::manual {

// Works with and without the bash-completion package.
[[nodiscard]] std::string bash_completion(const Command& root);

// Works as a file in $fpath, and when it is sourced after compinit.
[[nodiscard]] std::string zsh_completion(const Command& root);

}  // namespace quorate::cli::manual
