#pragma once

// What the user probably meant by a command or an option that does not exist: the same thing in zkCli, etcdctl or a
// Unix shell, or else a name that is spelled almost alike. Each function returns an empty string if it has no idea.

#include <span>
#include <string>
#include <string_view>

namespace quorate::cli::manual {

// The words that should follow "quorate". `next` is the word after the unknown one, if there is one.
[[nodiscard]] std::string suggest_command(std::string_view word, std::string_view next,
                                          std::span<const std::string> names);
// One of `names`.
[[nodiscard]] std::string suggest_subcommand(std::string_view word, std::span<const std::string> names);
// A command of the shell, which has zkCli's `names`.
[[nodiscard]] std::string suggest_shell_command(std::string_view word, std::span<const std::string> names);
// One of `names`, which have their dashes, or another whole command line if that does the job of `option` for
// `command`.
[[nodiscard]] std::string suggest_option(std::string_view command, std::string_view option,
                                         std::span<const std::string> names);

}  // namespace quorate::cli::manual
