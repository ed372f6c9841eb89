#pragma once

// ZooKeeper's transaction log (zookeeper-files.md 4): the records of a file, and what each does to the tree.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"
#include "zookeeper/migrate/data_tree.hpp"

namespace quorate::migrate {

// A record whose checksum matches. `body` points into the file's bytes.
struct LogRecord {
  std::size_t offset = 0;
  std::uint32_t checksum = 0;
  std::int64_t session = 0;
  Stamp stamp;
  std::int32_t type = 0;
  ByteView body;
};

inline constexpr std::size_t log_header_bytes = 16;
inline constexpr std::size_t record_prefix_bytes = 12;  // The checksum and length that precede a transaction.

// The record at `offset`, if it is complete and its checksum matches.
[[nodiscard]] std::optional<LogRecord> record_at(ByteView bytes, std::size_t offset);
[[nodiscard]] std::size_t bytes_of(const LogRecord& record);

// Why a file yields no further record.
enum class LogEnd : std::uint8_t {
  clean,     // Nothing but padding follows.
  torn,      // The last write is incomplete, so ZooKeeper never acknowledged it.
  unpadded,  // The file ends after a record, without padding. ZooKeeper does that only by truncating a follower's log.
  cut,       // The file ends inside a record.
  damaged,   // A complete record has a wrong checksum, or valid records follow a broken one.
};

// Reads the records of one log file in order.
class LogFile {
 public:
  explicit LogFile(ByteView bytes);

  // Returns whether the file contains no record, not even a partial one. That happens after a crash or a full disk.
  [[nodiscard]] bool is_empty() const;
  // Returns the next record, or nothing if no more can be read. end() and offset() then say why and where.
  std::optional<LogRecord> next();
  [[nodiscard]] LogEnd end() const;
  [[nodiscard]] std::size_t offset() const { return offset_; }
  // The highest zxid of the valid records from offset() on, skipping damage; 0 if there is none.
  [[nodiscard]] std::int64_t last_zxid_ahead() const;

 private:
  ByteView bytes_;
  bool has_header_ = false;
  std::size_t offset_ = 0;
  std::size_t last_record_bytes_ = 0;
};

struct Applied {
  std::optional<std::uint64_t> digest;  // ZooKeeper's tree digest after the transaction, if the record has one.
  bool may_change_tree = true;
};
// Replays a transaction. Errors: corrupt if the body does not decode; the tree is then unchanged.
Result<Applied> apply_transaction(const LogRecord& record, DataTree& tree);

}  // namespace quorate::migrate
