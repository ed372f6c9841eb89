#pragma once

// The commands of the shell that send requests to the cluster. Their flags and output are those of zkCli.

#include <cstddef>
#include <quorate/error.hpp>
#include <span>
#include <string>
#include <string_view>

#include "cli/shell/shell_session.hpp"
#include "cli/shell/words.hpp"

namespace quorate::cli::shell {

struct RequestCommand {
  std::string_view name;
  std::string_view usage;    // After the name.
  std::string_view options;  // As parse_call() takes them.
  std::size_t operands_min;
  std::size_t operands_max;
  // Called with an open session. Code::invalid_state with no message asks for the usage line.
  zk::Result<void> (*run)(ShellSession&, const Call&);
};

[[nodiscard]] std::span<const RequestCommand> request_commands();

// zkCli's sentence for an error about `path`, or else the library's.
[[nodiscard]] std::string error_sentence(const zk::Error& error, std::string_view path);

// The shell's own refusal, which error_sentence() shows as it is.
[[nodiscard]] inline std::unexpected<zk::Error> refusal(std::string sentence = "") {
  return zk::error(zk::Code::invalid_state, std::move(sentence));
}

}  // namespace quorate::cli::shell
