#pragma once

// SnapshotScanner finds the end of the snapshot after a SNAP packet, since the snapshot has no length prefix
// (zookeeper-files.md 7.5). It reads each record once and builds no tree, so the link is read at full speed.

#include <cstddef>
#include <cstdint>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::migrate {

class SnapshotScanner {
 public:
  // `bytes` is everything received since the SNAP packet. Returns true once the snapshot is complete. Errors: corrupt.
  Result<bool> scan(ByteView bytes);
  // Returns the number of bytes scanned. Once the scan is complete, this is the length of the snapshot and its
  // signature.
  [[nodiscard]] std::size_t length() const { return offset_; }

 private:
  enum class Part : std::uint8_t { session_count, session, acl_count, acl, acl_entry, znode, signature, end };
  class Cursor;

  // Reads one record. If the record is incomplete, the caller restores the scanner's previous state.
  void scan_record(Cursor& cursor);
  void go_on_with_acls();

  Part part_ = Part::session_count;
  std::size_t offset_ = 0;
  std::size_t rows_ = 0;     // The number of sessions or ACLs left to scan in the current section.
  std::size_t entries_ = 0;  // The entries left in the current ACL.
};

}  // namespace quorate::migrate
