#pragma once

// Keeps passwords out of `ps`, which shows a process's arguments to every user of the machine (S-703).

#include <span>

namespace quorate::cli {

// Overwrites each secret among the arguments with x: the value of --auth, of a flag or a NAME=VALUE whose name is that
// of a secret setting, and of the shell's addauth. That includes the words of a command that follows `--`.
void blank_secret_arguments(std::span<char* const> arguments);

}  // namespace quorate::cli
