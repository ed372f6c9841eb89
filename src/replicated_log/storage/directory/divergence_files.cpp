#include "replicated_log/storage/directory/divergence_files.hpp"

#include <charconv>
#include <fmt/format.h>

#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {

std::string note_path(const DataDirectory& directory, const NoteFile& file) {
  return fmt::format("{}/{}", directory.paths().data, file.name);
}

Result<std::optional<Note>> read_note(const DataDirectory& directory, const NoteFile& file) {
  constexpr std::size_t note_bytes_max = 4096;
  const auto read = read_small_file(directory.disk(), note_path(directory, file), note_bytes_max);
  if (!read) {
    return std::unexpected(read.error());
  }
  if (!*read) {
    return std::nullopt;
  }
  const std::string& text = **read;
  Note note{.reason = text.substr(0, text.find('\n'))};
  const std::string start = fmt::format("{}\n{} ", note.reason, file.word);
  if (std::uint64_t number = 0;
      text.starts_with(start) &&
      std::from_chars(text.data() + start.size(), text.data() + text.size(), number).ec == std::errc{}) {
    note.number = number;
  }
  return note;
}

Result<void> write_note(const DataDirectory& directory, const NoteFile& file, const Note& note) {
  const std::string text = note.reason + "\n" + (note.number ? fmt::format("{} {}\n", file.word, *note.number) : "");
  const auto written = write_whole_file(directory.disk(), directory.paths().data, file.name, text);
  return written ? Result<void>{} : std::unexpected(written.error());
}

Result<void> remove_note(const DataDirectory& directory, const NoteFile& file) {
  const Result<void> removed = directory.disk().remove(note_path(directory, file));
  return removed ? directory.disk().sync_directory(directory.paths().data) : removed;
}

}  // namespace quorate::storage
