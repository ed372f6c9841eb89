#pragma once

// Decides why a segment has no further valid record: the log ends there, a write was torn, or the segment is damaged
// . It does no I/O.

#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/storage/directory/identity_slot.hpp"
#include "replicated_log/storage/opening/damage.hpp"
#include "replicated_log/storage/opening/evidence.hpp"

namespace quorate::storage {

// The facts about the place at which the valid records end.
struct LogEnd {
  std::uint64_t position = 0;  // The log_position() of that place.
  bool is_newest_segment = false;
  Index last{};                 // The last entry before it.
  Index commit_hint{};          // The highest commit hint before it.
  Index snapshot{};             // The index of this server's own snapshot, which the log must once have reached.
  std::optional<LogMark> mark;  // The mark in the identity file.
  Remains remains{};            // The bytes that are there instead of a record.
  // The next record is valid, but the segment's header is from an earlier use of the file.
  bool has_old_header = false;
  std::string read_error;  // It is empty if the device has returned all bytes.
  Evidence later;          // What the valid records further on in the segment show.
};

// Returns the evidence that a durable record is missing or damaged, if there is any.
[[nodiscard]] std::optional<Fault> find_damage(const LogEnd& end);
// Call this if find_damage() has found nothing. Returns torn_write or harmless_remains, or nothing if the log ends
// cleanly.
[[nodiscard]] std::optional<Fault> find_torn_tail(const LogEnd& end);

}  // namespace quorate::storage
