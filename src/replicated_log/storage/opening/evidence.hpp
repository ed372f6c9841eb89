#pragma once

// Examines an invalid record and the rest of its segment, for evidence of whether it is a torn write or damage. This
// header is private to the storage module.

#include <cstdint>

#include "replicated_log/storage/segment/segment_reader.hpp"
#include "support/base/ids.hpp"

namespace quorate::storage {

// A summary of the valid records that follow an invalid one.
struct Evidence {
  std::uint64_t records = 0;
  std::uint64_t synced_through = 0;
  Index commit_hint{};
  Index last_index{};
  Term term{};             // The highest term in their hard states and entries.
  bool has_peers = false;  // One of the records holds a configuration with several voters.
  // It is false if the search gave up, because too many blocks only looked like records. The segment is then forged or
  // badly damaged.
  bool judged = true;
};

// Searches for valid records from the offset `from`, which is a block boundary. Records start only at block boundaries,
// and their checksums cover their positions, so a search byte by byte would find no more.
Evidence search(SegmentReader& segment, std::uint64_t from, std::uint64_t generation);

// Classifies the bytes at a position that has no valid record. A sector counts as unwritten if it is all zeros, or has
// not changed since its segment was recycled.
enum class Remains : std::uint8_t {
  nothing,       // The first sector is unwritten.
  empty_record,  // A damaged record that held no entries.
  torn_write,    // A record of which some sector may never have been written.
  damage,        // An interrupted write cannot explain these bytes.
};
[[nodiscard]] Remains examine(SegmentReader& segment, std::uint64_t offset, std::uint64_t generation);

}  // namespace quorate::storage
