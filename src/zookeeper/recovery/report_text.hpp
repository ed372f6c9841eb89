#pragma once

// Puts the rows of the diagnosis into words and JSON.

#include <string>
#include <string_view>
#include <vector>

#include "support/base/json_writer.hpp"
#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

[[nodiscard]] std::string describe_time(WallTime time);
// Returns a text such as "entry 12 (zxid 0xc, 2027-01-01 10:00:00 UTC)".
[[nodiscard]] std::string describe_end(const DataEnd& end);

// Returns a table with a heading and a line for each row.
[[nodiscard]] std::vector<std::vector<std::string>> table_of(const ServerReports& rows);
// Writes the key "rows". Each row also has its encoded form, from which another doctor can read it.
void write_rows(JsonWriter& json, const ServerReports& rows);

}  // namespace quorate::recovery
