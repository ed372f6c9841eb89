#pragma once

// The source of the shell's input lines: a script or a terminal. Both print watch events while they wait.

#include <functional>
#include <memory>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <vector>

#include "programs/cli/shell/notices.hpp"
#include "programs/cli/shell/words.hpp"

namespace quorate::cli::shell {

class Input {
 public:
  virtual ~Input() = default;
  // The next line without its line feed; nullopt at the end of the input.
  [[nodiscard]] virtual zk::Result<std::optional<std::string>> read_line(const std::string& prompt) = 0;
};

// Standard input as a pipe or a file: no prompt, and lines of at most 4 MiB.
[[nodiscard]] std::unique_ptr<Input> script_input(Notices& notices);

// Returns the possible completions of a partial word.
using Completer = std::function<std::vector<std::string>(const PartialWord&)>;

// Standard input as a terminal, with libedit's editing keys, completion on Tab, and a history that is kept in the file
// named by QUORATE_HISTORY, or else ~/.quorate_history. A process can have only one.
[[nodiscard]] std::unique_ptr<Input> terminal_input(Notices& notices, Completer completer);

}  // namespace quorate::cli::shell
