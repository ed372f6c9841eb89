#pragma once

// The scripts of the Raft core's own tests (src/replicated_log/raft/testdata/), which steer every message and disk
// write by hand and list what the core must do. replicated_log/raft/testing/scenario.hpp describes their language.

#include <string>
#include <string_view>
#include <vector>

namespace quorate::lab {

struct ScriptResult {
  std::string transcript;  // The script, with what the core did below each block of commands.
  std::vector<std::string> failures;
};

// For the built-in scripts only: the interpreter does not check its input.
[[nodiscard]] ScriptResult play_raft_script(std::string_view text);

}  // namespace quorate::lab
