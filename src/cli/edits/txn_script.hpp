#pragma once

// The input of `quorate txn`: one operation on each line (docs/znode-commands.md).

#include <cstddef>
#include <optional>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::edits {

struct TxnLine {
  std::size_t number = 0;  // From 1.
  std::string verb{};
  zk::Op operation{};
  std::optional<std::string> expected_data{};  // Of a check.
};

// Errors: bad_arguments, with the line. A script without an operation is one.
[[nodiscard]] zk::Result<std::vector<TxnLine>> parse_txn(std::string_view script);

}  // namespace quorate::cli::edits
