#pragma once

// Reads and writes the two text files that record that this server's state has diverged from the cluster's. The
// first line of each is the reason, and the optional second line is a keyword and a number.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "support/base/result.hpp"

namespace quorate::storage {

struct NoteFile {
  const char* name;
  std::string_view word;
};
// This file prevents a start. If it has a number, the server resyncs instead. The number is Identity::incarnation_high
// of the data that has diverged.
inline constexpr NoteFile divergence_file{.name = "diverged", .word = "resync"};
// This file records when the server last recovered from a divergence by itself, in milliseconds since 1970.
inline constexpr NoteFile healing_file{.name = "last-divergence", .word = "time"};

struct Note {
  std::string reason;
  std::optional<std::uint64_t> number{};
};

[[nodiscard]] std::string note_path(const DataDirectory& directory, const NoteFile& file);
// Returns nothing if the file does not exist. This function and the next two fail only with disk errors.
Result<std::optional<Note>> read_note(const DataDirectory& directory, const NoteFile& file);
// The changes of these two functions are durable on return.
Result<void> write_note(const DataDirectory& directory, const NoteFile& file, const Note& note);
Result<void> remove_note(const DataDirectory& directory, const NoteFile& file);

}  // namespace quorate::storage
