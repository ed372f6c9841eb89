#pragma once

// What a segment says about a record in it that does not check. Private to this room.

#include <cstdint>

#include "base/ids.hpp"
#include "storage/segment/segment_reader.hpp"

namespace quorate::storage {

// What valid records behind a bad one prove.
struct Evidence {
  std::uint64_t records = 0;
  std::uint64_t synced_through = 0;
  Index commit_hint{};
  Index last_index{};
  Term term{};             // The highest one that any of them was written in or holds.
  bool has_peers = false;  // A configuration with several voters stands there.
  bool judged = true;      // False: too many claims to check; hostile or very badly damaged.
};

// Looks through the segment from the given block border on. Records start at block borders and carry their own
// position under the checksum, so looking at every border finds whatever a search byte by byte would.
Evidence search(SegmentReader& segment, std::uint64_t from, std::uint64_t generation);

// What stands where no valid record does. A sector is unwritten if it is blank, or as it was when its segment was
// recycled.
enum class Remains : std::uint8_t {
  nothing,       // The first sector is unwritten.
  empty_record,  // A damaged record that held no entries.
  torn_write,    // A record of which some sector may never have been written.
  damage,        // No interrupted write leaves this behind.
};
[[nodiscard]] Remains examine(SegmentReader& segment, std::uint64_t offset, std::uint64_t generation);

}  // namespace quorate::storage
