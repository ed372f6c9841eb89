#pragma once

// The input of `quorate txn`: one operation on each line (docs/command-line.md).

#include <cstddef>
#include <optional>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::edits {

struct TxnLine {
  std::size_t number = 0;  // The line number, starting at 1.
  std::string verb{};
  zk::Op operation{};
  std::optional<std::string> expected_data{};  // The data that a `check` line expects.
};

// Fails with bad_arguments if a line is invalid, naming that line, or if the script has no operation.
[[nodiscard]] zk::Result<std::vector<TxnLine>> parse_txn(std::string_view script);

}  // namespace quorate::cli::edits
