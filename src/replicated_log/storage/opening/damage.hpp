#pragma once

// Plain descriptions of the damage that recovery finds. explain_damage.hpp turns them into words.

#include <cstdint>
#include <string>

#include "support/base/ids.hpp"

namespace quorate::storage {

// The check that has failed, with the values that it compared.
struct Fault {
  enum class Cause : std::uint8_t {
    // A snapshot does not load. `detail` is the error.
    snapshot_corrupt,
    snapshot_unreadable,
    // The cluster began with an imported snapshot, and no snapshot is left.
    import_missing,

    // Bytes do not decode, or the device does not return them. `detail` is the error.
    undecodable,
    unreadable_block,

    // A segment's header decodes, but does not belong here.
    header_of_other_segment,
    header_of_other_server,
    header_of_other_cluster,
    header_invalid,
    header_outdated,
    restarts_after_unusable_snapshot,

    // A record has a valid checksum, but contradicts the records before it or the snapshot.
    skips_entries,
    replaces_committed,
    term_goes_back,
    term_before_snapshot,
    time_goes_back,
    vote_goes_back,
    proves_later_records,
    term_differs_from_snapshot,

    // A record fails its checksum, and this evidence shows that it is not a torn write.
    later_segment,
    newer_than_header,
    garbage_follows,
    later_record,
    ends_before_mark,
    covered_by_mark,
    covered_by_commit,
    covered_by_snapshot,
    no_unwritten_sector,

    // A record fails its checksum, and there is no such evidence.
    torn_write,
    harmless_remains,

    // All records that were read are valid, but a part of the log is absent.
    inner_segment_missing,
    newest_segment_missing,
    all_segments_missing,
    segment_truncated,
    ends_before_commit,
    ends_before_snapshot,
    begins_after_snapshot,
  };

  Cause cause{};
  std::uint64_t found = 0;
  std::uint64_t expected = 0;
  std::string detail{};

  friend bool operator==(const Fault&, const Fault&) = default;
};

// One damaged place in a data directory.
struct Damage {
  enum class Kind : std::uint8_t {
    torn_tail,        // The last write looks as if a crash had interrupted it.
    corrupt_record,   // A record that was once durable is now invalid.
    missing_segment,  // A segment's file does not exist.
    gap,              // Some entries are missing between the snapshot and the log.
    bad_header,       // A segment's header is invalid, or belongs to another file.
    bad_snapshot,     // A snapshot does not load.
    beyond_log,       // The log's commit hint is beyond its last entry.
    cut_segment,      // The newest segment's file has been truncated.
    other_history,    // The log and the snapshot have different terms at the snapshot's index.
  };

  Kind kind{};
  Fault fault{};
  bool stops_start = true;  // Acknowledged entries may be missing, so the log cannot be continued as it is.
  std::string file;
  std::uint64_t offset = 0;
  Index index{};              // The first affected entry, as far as it is known.
  std::string explanation{};  // The result of explain(), which is added when reading has ended.

  friend bool operator==(const Damage&, const Damage&) = default;
};

}  // namespace quorate::storage
