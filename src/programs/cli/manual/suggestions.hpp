#pragma once

// Suggests what the user meant by an unknown command or option. A name from zkCli, etcdctl or Unix is mapped to
// Quorate's equivalent, and any other to a similarly spelled name. Each function returns an empty string if it has no
// suggestion.

#include <span>
#include <string>
#include <string_view>

namespace quorate::cli::manual {

// Returns the words to type after "quorate". `next` is the word that follows the unknown `word`, if any.
[[nodiscard]] std::string suggest_command(std::string_view word, std::string_view next,
                                          std::span<const std::string> names);
// Returns one of `names`.
[[nodiscard]] std::string suggest_subcommand(std::string_view word, std::span<const std::string> names);
// Suggests a command of `quorate shell`. `names` are that shell's commands.
[[nodiscard]] std::string suggest_shell_command(std::string_view word, std::span<const std::string> names);
// Returns one of `names`, which include their dashes. If another command does the option's job, returns that command
// instead, such as "quorate stat" for "get -s".
[[nodiscard]] std::string suggest_option(std::string_view command, std::string_view option,
                                         std::span<const std::string> names);

}  // namespace quorate::cli::manual
