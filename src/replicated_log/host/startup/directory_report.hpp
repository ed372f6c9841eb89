#pragma once

// Describes a data directory as a server's report. Nothing here takes a lock or changes a file.

#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/storage/opening/inspect.hpp"

namespace quorate::host {

// `stored` is the lineage of the log's snapshot, if that is known.
[[nodiscard]] DataEnd end_of(std::uint64_t cluster, const raft::Recovered& log, Zxid zxid_base,
                             formats::Lineage stored = {});
// Returns where the data of a directory ends. For a restored directory, that is where its source ended.
[[nodiscard]] DataEnd end_of(const storage::DataDirectory& directory, const storage::Recovery& recovery);

// Returns a report that has only the server's number and paths.
[[nodiscard]] ServerReport blank_report(const StartOptions& options);
// Returns the report of a directory whose log has been read. It reads only a few small files.
[[nodiscard]] ServerReport report_of(const StartOptions& options, const storage::DataDirectory& directory,
                                     const storage::Inspection& inspection);
// Reads the whole directory, including salvaged entries, the journal and the data that is set aside. The report is that
// of a stopped server. An error becomes its obstacle.
[[nodiscard]] ServerReport read_report(const StartOptions& options, storage::Disk& disk);

}  // namespace quorate::host
