#pragma once

// Stats and values as text and as JSON.

#include <quorate/types.hpp>
#include <string>
#include <string_view>

#include "support/base/json_writer.hpp"

namespace quorate::cli::znodes {

// The eleven lines that zkCli prints, without the last line feed. Times are local.
[[nodiscard]] std::string stat_text(const zk::Stat& stat);
// If `has_children` is false, the fields about children (pzxid, cversion and num_children) are null.
[[nodiscard]] JsonWriter stat_json(const zk::Stat& stat, bool has_children = true);
// Formats data on one line: as null, as a JSON string if it is UTF-8, or else as "base64:" followed by the encoded
// bytes.
[[nodiscard]] std::string value_text(std::string_view data, bool is_null);

}  // namespace quorate::cli::znodes
