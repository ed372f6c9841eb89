#include "host/startup/divergence_mark.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>

#include "storage/whole_file.hpp"

namespace quorate::host {

namespace {

// Both files hold the reason in their first line. The second one is a word and a number.
constexpr const char* mark_name = "diverged";            // "resync", and the incarnation that has to go.
constexpr const char* healing_name = "last-divergence";  // "time", in milliseconds since 1970.
constexpr std::size_t note_bytes_max = 4096;
constexpr std::uint64_t day_ms = 24ULL * 60 * 60 * 1000;

struct Note {
  std::string reason;
  std::optional<std::uint64_t> number;
};

Result<Note> read_note(storage::Disk& disk, const std::string& path, std::string_view word) {
  const Result<std::optional<std::string>> read = storage::read_small_file(disk, path, note_bytes_max);
  if (!read || !*read) {
    return read ? failure(ErrorCode::not_found, path + " does not exist") : std::unexpected(read.error());
  }
  const std::string& text = **read;
  Note note{.reason = text.substr(0, text.find('\n')), .number = std::nullopt};
  const std::string start = fmt::format("{}\n{} ", note.reason, word);
  if (std::uint64_t number = 0;
      text.starts_with(start) &&
      std::from_chars(text.data() + start.size(), text.data() + text.size(), number).ec == std::errc{}) {
    note.number = number;
  }
  return note;
}

Result<void> write_note(const storage::DataDirectory& directory, const char* name, const std::string& text) {
  const auto written = storage::write_whole_file(directory.disk(), directory.paths().data, name, text);
  return written ? Result<void>{} : std::unexpected(written.error());
}

std::string mark_path(const std::string& directory) {
  return fmt::format("{}/{}", directory, mark_name);
}

}  // namespace

Result<Remedy> mark_diverged(const storage::DataDirectory& directory, const node::Divergence& divergence,
                             WallTime now) {
  using enum node::Divergence::Kind;
  const std::string& reason = divergence.reason;
  Remedy remedy = divergence.kind == own_check ? Remedy::reload : Remedy::resync;
  Result<void> written;
  if (divergence.kind == history || find_recent_healing(directory, now)) {
    remedy = Remedy::stop;
    written = write_note(directory, mark_name, reason + "\n");
  } else if (remedy == Remedy::resync) {
    written =
        write_note(directory, mark_name, fmt::format("{}\nresync {}\n", reason, directory.identity().incarnation_high));
  }
  if (written && remedy != Remedy::stop) {
    written = write_note(directory, healing_name, fmt::format("{}\ntime {}\n", reason, raw(now)));
  }
  return written ? Result<Remedy>(remedy) : std::unexpected(written.error());
}

std::optional<std::string> find_divergence(storage::Disk& disk, const std::string& directory) {
  const std::string path = mark_path(directory);
  if (!disk.exists(path).value_or(false)) {
    return std::nullopt;  // After an error, clear_divergence() stops the start.
  }
  if (const Result<Note> note = read_note(disk, path, "resync"); !note || note->number) {
    return note ? std::nullopt
                : std::optional("this server's state has diverged, and the details cannot be read: " +
                                note.error().message);
  }
  return fmt::format(
      "this server's state has diverged from the cluster's (details in {}). Start it with an empty data directory. If "
      "the other servers were wrong and have been shut down, remove that file instead",
      path);
}

bool wants_resync(const storage::DataDirectory& directory) {
  return read_note(directory.disk(), mark_path(directory.paths().data), "resync").value_or(Note{}).number ==
         directory.identity().incarnation_high;
}

Result<void> clear_divergence(const storage::DataDirectory& directory) {
  storage::Disk& disk = directory.disk();
  const std::string path = mark_path(directory.paths().data);
  const Result<Note> note = read_note(disk, path, "resync");
  if (!note) {
    return note.error().code == ErrorCode::not_found ? Result<void>{} : std::unexpected(note.error());
  }
  if (!note->number || note->number == directory.identity().incarnation_high) {
    return failure(ErrorCode::busy, path + " could not be read a moment ago; start this server again");
  }
  const Result<void> removed = disk.remove(path);
  return removed ? disk.sync_directory(directory.paths().data) : removed;
}

// A clock that was set back does not make a healing recent for longer.
std::optional<std::string> find_recent_healing(const storage::DataDirectory& directory, WallTime now) {
  const Note note =
      read_note(directory.disk(), fmt::format("{}/{}", directory.paths().data, healing_name), "time").value_or(Note{});
  const auto time = static_cast<std::uint64_t>(raw(now));
  const bool is_recent = note.number && std::max(time, *note.number) - std::min(time, *note.number) < day_ms;
  return is_recent ? std::optional(note.reason) : std::nullopt;
}

}  // namespace quorate::host
