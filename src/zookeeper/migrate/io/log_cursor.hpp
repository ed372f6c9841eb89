#pragma once

// LogCursor reads the transaction logs of a ZooKeeper server that may be running. It remembers the last record read, so
// that the transactions that Quorate still lacks are found quickly once the server stops (M-301). ZooKeeper may
// truncate or roll a log at any time, so the cursor verifies that record before resuming from it.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "zookeeper/migrate/live/sealer.hpp"
#include "zookeeper/migrate/loader.hpp"
#include "zookeeper/migrate/log_file.hpp"

namespace quorate::migrate {

class LogCursor {
 public:
  // `directory` is the version-2 directory that holds the logs.
  explicit LogCursor(std::string directory) : directory_(std::move(directory)) {}

  // Advances to the transaction `anchor`, and returns whether this log has it with the same timestamp.
  Result<VoterHost::LogMatch> follow(wire::Stamp anchor);
  // Returns all transactions above `zxid`, each with a length prefix. The server must have stopped. Errors: io; corrupt
  // for a damaged record; refused above tail_bytes_max.
  Result<std::string> read_after(std::int64_t zxid);
  // How far the log of a running server is ahead of `zxid`. It stops counting above tail_bytes_max. Errors: io;
  // corrupt.
  Result<LogPosition> measure_after(std::int64_t zxid);

 private:
  // A callback for scan(), which returns false to end the scan. `transaction` is the record's payload.
  using Visitor = std::function<bool(const LogRecord& record, ByteView transaction)>;

  // Advances to the transaction with the zxid of `anchor`, and compares the timestamps. Returns nothing if the log has
  // not reached that zxid yet.
  Result<std::optional<VoterHost::LogMatch>> seek(wire::Stamp anchor);
  // Returns an offset from which a scan of this file sees every transaction from `zxid` on.
  [[nodiscard]] std::size_t start_in(const DataFile& file, std::int64_t zxid) const;
  // Visits the records from `offset` on. Returns the offset after the last one for which `visit` returned true.
  static Result<std::size_t> scan(const DataFile& file, std::size_t offset, const Visitor& visit);

  std::string directory_;
  std::string path_;  // path_, offset_ and stamp_ identify the last record read.
  std::size_t offset_ = 0;
  wire::Stamp stamp_;
  std::optional<wire::Stamp> awaited_;  // A transaction passed to follow() that the log had not reached yet.
};

}  // namespace quorate::migrate
