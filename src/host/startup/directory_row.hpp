#pragma once

// Describes a data directory as a row of the diagnosis. Nothing here takes a lock or changes a file.

#include "host/common/row_exchange.hpp"
#include "host/startup/start_options.hpp"
#include "storage/recovery/inspect.hpp"

namespace quorate::host {

// `stored` is the lineage of the log's snapshot, if that is known.
[[nodiscard]] DataEnd end_of(std::uint64_t cluster, const raft::Recovered& log, Zxid zxid_base,
                             formats::Lineage stored = {});
// Returns where the data of a directory ends. For a restored directory, that is where its source ended.
[[nodiscard]] DataEnd end_of(const storage::DataDirectory& directory, const storage::Recovery& recovery);

// Returns a row that has only the server's number and paths.
[[nodiscard]] ServerRow blank_row(const StartOptions& options);
// Returns the row of a directory whose log has been read. It reads only a few small files.
[[nodiscard]] ServerRow row_of(const StartOptions& options, const storage::DataDirectory& directory,
                               const storage::Inspection& inspection);
// Reads the whole directory, including salvaged entries, the journal and the data that is set aside. The row is that of
// a stopped server. An error becomes its obstacle.
[[nodiscard]] ServerRow read_row(const StartOptions& options, storage::Disk& disk);

}  // namespace quorate::host
