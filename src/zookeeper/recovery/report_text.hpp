#pragma once

// Puts the servers' reports into words and JSON.

#include <string>
#include <vector>

#include "support/base/json_writer.hpp"
#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

[[nodiscard]] std::string describe_time(WallTime time);
// Returns a text such as "entry 12 (zxid 0xc, 2027-01-01 10:00:00 UTC)".
[[nodiscard]] std::string describe_end(const DataEnd& end);

// Returns a table with a heading and a line for each report.
[[nodiscard]] std::vector<std::vector<std::string>> table_of(const ServerReports& reports);
// Writes the key "rows". Each report also has its encoded form, from which another doctor can read it.
void write_reports(JsonWriter& json, const ServerReports& reports);

}  // namespace quorate::recovery
