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

Note read_note(storage::Disk& disk, const std::string& path, std::string_view word) {
  std::string text(note_bytes_max, '\0');
  const auto file = disk.open(path, storage::Disk::Open::existing);
  text.resize(file ? (*file)->read(0, text).value_or(0) : 0);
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
  if (!disk.exists(path).value_or(false) || read_note(disk, path, "resync").number) {
    return std::nullopt;
  }
  return fmt::format(
      "this server's state has diverged from the cluster's (details in {}). Start it with an empty data directory. If "
      "the other servers were wrong and have been shut down, remove that file instead",
      path);
}

bool wants_resync(const storage::DataDirectory& directory) {
  return read_note(directory.disk(), mark_path(directory.paths().data), "resync").number ==
         directory.identity().incarnation_high;
}

Result<void> clear_divergence(const storage::DataDirectory& directory) {
  storage::Disk& disk = directory.disk();
  const std::string path = mark_path(directory.paths().data);
  if (!disk.exists(path).value_or(false)) {
    return {};
  }
  const Result<void> removed = disk.remove(path);
  return removed ? disk.sync_directory(directory.paths().data) : removed;
}

// A clock that was set back does not make a healing recent for longer.
std::optional<std::string> find_recent_healing(const storage::DataDirectory& directory, WallTime now) {
  const Note note = read_note(directory.disk(), fmt::format("{}/{}", directory.paths().data, healing_name), "time");
  const auto time = static_cast<std::uint64_t>(raw(now));
  const bool is_recent = note.number && std::max(time, *note.number) - std::min(time, *note.number) < day_ms;
  return is_recent ? std::optional(note.reason) : std::nullopt;
}

}  // namespace quorate::host
