#include "zookeeper/migrate/live/snapshot_scanner.hpp"

#include <fmt/format.h>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "support/base/limits.hpp"

namespace quorate::migrate {

// Unlike wire::Reader, this distinguishes incomplete input from malformed input.
class SnapshotScanner::Cursor {
 public:
  explicit Cursor(ByteView bytes) : rest_(bytes) {}

  ByteView take(std::size_t count) {
    is_short = is_short || count > rest_.size();
    return ok() ? std::exchange(rest_, rest_.substr(count)).substr(0, count) : ByteView();
  }
  // Reads a length or a count. The null value -1 is returned as 0.
  std::size_t take_count(std::size_t limit = INT32_MAX) {
    const ByteView bytes = take(sizeof(std::int32_t));
    const std::int32_t count = ok() ? formats::get_big<std::int32_t>(bytes.data()) : 0;
    is_wrong = is_wrong || count < -1 || std::cmp_greater(count, limit);
    return ok() && count > 0 ? static_cast<std::size_t>(count) : 0;
  }
  ByteView take_buffer() { return take(take_count(limits::frame_bytes_ceiling)); }

  [[nodiscard]] bool ok() const { return !is_short && !is_wrong; }
  [[nodiscard]] std::size_t remaining() const { return rest_.size(); }

  bool is_short = false;
  bool is_wrong = false;

 private:
  ByteView rest_;
};

Result<bool> SnapshotScanner::scan(ByteView bytes) {
  Cursor cursor(bytes.substr(offset_));
  while (part_ != Part::end) {
    const SnapshotScanner before = *this;
    scan_record(cursor);
    if (cursor.is_wrong) {
      return failure(ErrorCode::corrupt,
                     fmt::format("the leader's snapshot is malformed at offset {}, or has a znode above {} MiB",
                                 offset_, limits::frame_bytes_ceiling >> 20U));
    }
    if (cursor.is_short) {
      *this = before;
      return false;
    }
    offset_ = bytes.size() - cursor.remaining();
  }
  return true;
}

void SnapshotScanner::go_on_with_acls() {
  part_ = entries_ > 0 ? Part::acl_entry : rows_ > 0 ? Part::acl : Part::znode;
}

void SnapshotScanner::scan_record(Cursor& cursor) {
  constexpr std::size_t session_bytes = 12;
  constexpr std::size_t acl_id_and_stat_bytes = 68;
  switch (part_) {
    case Part::session_count:
      rows_ = cursor.take_count();
      part_ = rows_ > 0 ? Part::session : Part::acl_count;
      break;
    case Part::session:
      cursor.take(session_bytes);
      part_ = --rows_ > 0 ? Part::session : Part::acl_count;
      break;
    case Part::acl_count:
      rows_ = cursor.take_count();
      go_on_with_acls();
      break;
    case Part::acl:
      cursor.take(sizeof(std::int64_t));
      entries_ = cursor.take_count();
      --rows_;
      go_on_with_acls();
      break;
    case Part::acl_entry:
      cursor.take(sizeof(std::int32_t));
      cursor.take_buffer();
      cursor.take_buffer();
      --entries_;
      go_on_with_acls();
      break;
    case Part::znode:
      if (cursor.take_buffer() == "/") {
        part_ = Part::signature;
      } else {
        cursor.take_buffer();
        cursor.take(acl_id_and_stat_bytes);
      }
      break;
    case Part::signature:
      if (cursor.take_buffer() != "BenWasHere" && cursor.ok()) {
        cursor.is_wrong = true;
      }
      part_ = Part::end;
      break;
    case Part::end:
      break;
  }
}

}  // namespace quorate::migrate
