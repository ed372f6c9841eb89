#pragma once

// SnapshotScanner finds the end of the snapshot that follows a SNAP packet, which has no length (zookeeper-files.md
// 7.5). It looks at each record once, and builds nothing, so the link is read at full speed.

#include <cstddef>
#include <cstdint>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace quorate::migrate {

class SnapshotScanner {
 public:
  // `bytes` is everything that has arrived since the packet. True: the snapshot is complete. Errors: corrupt.
  Result<bool> scan(ByteView bytes);
  // How much has been scanned, which in the end is the length of the snapshot and its signature.
  [[nodiscard]] std::size_t length() const { return offset_; }

 private:
  enum class Part : std::uint8_t { session_count, session, acl_count, acl, acl_entry, znode, signature, end };
  class Cursor;

  // Reads one record. The caller takes the changes back if that is incomplete.
  void scan_record(Cursor& cursor);
  void go_on_with_acls();

  Part part_ = Part::session_count;
  std::size_t offset_ = 0;
  std::size_t rows_ = 0;     // Left in the present table.
  std::size_t entries_ = 0;  // Left in the present ACL.
};

}  // namespace quorate::migrate
