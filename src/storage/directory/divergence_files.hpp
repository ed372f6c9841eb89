#pragma once

// The two text files about a state that differed from the cluster's. The first line of each is the reason, and
// the optional second line is a word and a number.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "storage/directory/data_directory.hpp"

namespace quorate::storage {

struct NoteFile {
  const char* name;
  std::string_view word;
};
// Keeps the server from serving. With a number, it orders the incarnation with that high half to resync.
inline constexpr NoteFile divergence_file{.name = "diverged", .word = "resync"};
// Records when the server last healed itself, in milliseconds since 1970.
inline constexpr NoteFile healing_file{.name = "last-divergence", .word = "time"};

struct Note {
  std::string reason;
  std::optional<std::uint64_t> number{};
};

[[nodiscard]] std::string note_path(const DataDirectory& directory, const NoteFile& file);
// Returns nothing if the file does not exist. The errors of all three calls are those of the disk.
Result<std::optional<Note>> read_note(const DataDirectory& directory, const NoteFile& file);
// These two are durable on return.
Result<void> write_note(const DataDirectory& directory, const NoteFile& file, const Note& note);
Result<void> remove_note(const DataDirectory& directory, const NoteFile& file);

}  // namespace quorate::storage
