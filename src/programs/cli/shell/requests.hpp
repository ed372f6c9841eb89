#pragma once

// The commands of the shell that send requests to the cluster. Their flags and output are those of zkCli.

#include <cstddef>
#include <quorate/error.hpp>
#include <span>
#include <string>
#include <string_view>

#include "programs/cli/shell/shell_session.hpp"
#include "programs/cli/shell/words.hpp"

namespace quorate::cli::shell {

struct RequestCommand {
  std::string_view name;
  std::string_view usage;    // The usage text that follows the name.
  std::string_view options;  // In the syntax of parse_call().
  std::size_t operands_min;
  std::size_t operands_max;
  // Called with an open session. Returning refusal() without a message makes the shell print the usage line.
  zk::Result<void> (*run)(ShellSession&, const Call&);
};

[[nodiscard]] std::span<const RequestCommand> request_commands();

// Returns zkCli's message for an error about `path`, or the client library's message if zkCli has none.
[[nodiscard]] std::string error_sentence(const zk::Error& error, std::string_view path);

// Makes an error raised by the shell itself, which error_sentence() shows unchanged.
[[nodiscard]] inline std::unexpected<zk::Error> refusal(std::string sentence = "") {
  return zk::error(zk::Code::invalid_state, std::move(sentence));
}

}  // namespace quorate::cli::shell
