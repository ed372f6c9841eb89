#include "replicated_log/storage/directory/set_aside.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <vector>

#include "replicated_log/storage/directory/acceptance.hpp"
#include "replicated_log/storage/directory/divergence_files.hpp"
#include "replicated_log/storage/directory/file_names.hpp"
#include "replicated_log/storage/directory/lineage_file.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {

namespace {

struct Move {
  std::string from;
  std::string to;
  std::vector<std::string> names{};
  bool may_be_lost = false;
};

bool has_bad_blocks(Disk& disk, const std::string& path) {
  const auto file = disk.open(path, Disk::Open::existing);
  const auto bytes = file ? (*file)->size() : std::unexpected(file.error());
  std::string part(std::size_t{1} << 20U, '\0');
  for (std::uint64_t at = 0; bytes && at < *bytes; at += part.size()) {
    part.resize(std::min<std::uint64_t>(part.size(), *bytes - at));
    if (const auto got = (*file)->read(at, part); !got) {
      return is_unreadable(got.error());
    }
  }
  return !bytes && is_unreadable(bytes.error());
}

// Moves the files durably. A readable file is always in at least one of the two directories.
Result<void> carry_out(Disk& disk, const Move& move) {
  if (auto made = disk.make_directory(move.to); !made) {
    return made;
  }
  for (const std::string& name : move.names) {
    const std::string from = move.from + "/" + name;
    auto moved = move_file(disk, from, move.to + "/" + name);
    if (!moved && move.may_be_lost && is_unreadable(moved.error()) && has_bad_blocks(disk, from)) {
      moved = disk.remove(from);
    }
    if (!moved) {
      return moved;
    }
  }
  const auto arrived = disk.sync_directory(move.to);
  return arrived ? disk.sync_directory(move.from) : arrived;
}

// A folder may look empty only because of deletions, or of an interrupted move, that are not durable yet. Its files
// would then come back after a power failure, into a directory whose identity file has left.
Result<void> confirm_empty(Disk& disk, const Move& move) {
  for (const std::string& folder : {move.to, move.from}) {
    const Result<bool> exists = disk.exists(folder);
    if (!exists) {
      return std::unexpected(exists.error());
    }
    if (auto synced = *exists ? disk.sync_directory(folder) : Result<void>(); !synced) {
      return synced;
    }
  }
  return {};
}

// Deletes preallocated and temporary files, and takes them out of `names`. On a full disk, the later steps need their
// space.
Result<void> remove_needless(Disk& disk, const std::string& directory, std::vector<std::string>& names) {
  const auto is_needless = [](const std::string& name) { return is_kept_ready(name) || name.ends_with(".tmp"); };
  for (const std::string& name : names) {
    if (is_needless(name)) {
      if (auto removed = disk.remove(fmt::format("{}/{}", directory, name)); !removed) {
        return removed;
      }
    }
  }
  std::erase_if(names, is_needless);
  return {};
}

// Moves the files of a data directory, and its identity file last.
Result<void> move_directory(const DataDirectory& directory, const Paths& from, const Paths& to, Aside what) {
  Disk& disk = directory.disk();
  std::vector<Move> moves{{.from = from.log + "/log", .to = to.log + "/log", .may_be_lost = true},
                          {.from = from.data + "/snapshots", .to = to.data + "/snapshots", .may_be_lost = true}};
  if (what == Aside::everything) {
    moves.push_back({.from = from.log + "/salvage", .to = to.log + "/salvage"});
    moves.push_back({.from = from.data + "/salvage", .to = to.data + "/salvage"});
    moves.push_back({.from = from.data + "/history", .to = to.data + "/history"});
  }
  for (Move& move : moves) {
    Result<std::vector<std::string>> names =
        move.may_be_lost ? directory.names_in(move.from) : list_if_present(disk, move.from);
    if (!names) {
      return std::unexpected(names.error());
    }
    move.names = std::move(*names);
    if (auto moved = move.names.empty() ? confirm_empty(disk, move) : carry_out(disk, move); !moved) {
      return moved;
    }
  }
  for (const std::string name : {"founding", lineage_file_name, lineage_times_file_name, origin_file_name,
                                 origin_lineage_file_name, divergence_file.name, identity_file_name}) {
    const bool stays = name == divergence_file.name && what != Aside::everything;
    const Result<bool> exists = stays ? false : disk.exists(fmt::format("{}/{}", from.data, name));
    if (!exists) {
      return std::unexpected(exists.error());
    }
    if (auto moved = *exists ? carry_out(disk, {.from = from.data, .to = to.data, .names = {name}}) : Result<void>();
        !moved) {
      return moved;
    }
  }
  return {};
}

// Whether the data in `damaged` is only an earlier state of this member. Data that was set aside for a loss belongs to
// another cluster, and data that was set aside for a conflict has the file `diverged` or another number.
bool is_superseded(const DataDirectory& directory, const Paths& aside) {
  const auto former = DataDirectory::peek(directory.format(), directory.disk(), aside, directory.identity().node);
  return former && *former && (*former)->identity().cluster_high == directory.identity().cluster_high &&
         !directory.disk().exists(note_path(**former, divergence_file)).value_or(true);
}

// Makes room in the folder `damaged`. A resync deletes superseded data, so that a disk that keeps failing does not fill
// up with copies. Data without an identity file stays, because it belongs to the current move, which a crash has
// interrupted.
Result<void> vacate(const DataDirectory& directory, const Paths& aside, Aside what) {
  Disk& disk = directory.disk();
  const auto is_whole = disk.exists(aside.data + "/" + identity_file_name);
  if (!is_whole || !*is_whole) {
    return is_whole ? Result<void>{} : std::unexpected(is_whole.error());
  }
  if (what == Aside::everything || !is_superseded(directory, aside)) {
    return quarantine_aside(directory);
  }
  for (const std::string& folder : {aside.log + "/log", aside.log + "/salvage", aside.data + "/snapshots",
                                    aside.data + "/salvage", aside.data + "/history"}) {
    if (auto removed = remove_files(disk, folder); !removed) {
      return removed;
    }
  }
  for (const char* const name : {"founding", lineage_file_name, identity_file_name}) {
    if (auto removed = remove_files(disk, aside.data, name); !removed) {
      return removed;
    }
  }
  return {};
}

}  // namespace

Paths set_aside_paths(const Paths& paths) {
  return {.data = paths.data + "/damaged", .log = paths.log + "/damaged"};
}

bool has_set_aside(const DataDirectory& directory) {
  return directory.disk().exists(set_aside_paths(directory.paths()).data + "/" + identity_file_name).value_or(true);
}

Result<Paths> next_quarantine(const DataDirectory& directory) {
  for (std::uint64_t number = 1;; ++number) {
    const std::string name = fmt::format("/quarantine-{}", number);
    const Paths paths{.data = directory.paths().data + name, .log = directory.paths().log + name};
    const Result<bool> is_taken = directory.disk().exists(paths.data + "/" + identity_file_name);
    if (!is_taken || !*is_taken) {
      return is_taken ? Result<Paths>(paths) : std::unexpected(is_taken.error());
    }
  }
}

Result<void> quarantine_aside(const DataDirectory& directory) {
  const Result<Paths> to = next_quarantine(directory);
  return to ? move_directory(directory, set_aside_paths(directory.paths()), *to, Aside::everything)
            : std::unexpected(to.error());
}

Result<void> move_data_aside(DataDirectory& directory, bool drops_mark, Aside what) {
  Disk& disk = directory.disk();
  const Paths aside = set_aside_paths(directory.paths());
  for (const std::string& folder : {directory.log_directory(), directory.snapshot_directory()}) {
    if (auto made = disk.make_directory(folder); !made) {  // The folder may have been deleted.
      return made;
    }
  }
  auto segments = directory.names_in(directory.log_directory());
  auto snapshots = directory.names_in(directory.snapshot_directory());
  if (!segments || !snapshots) {
    return std::unexpected(segments ? snapshots.error() : segments.error());
  }
  if (auto removed = remove_needless(disk, directory.log_directory(), *segments); !removed) {
    return removed;
  }
  if (auto removed = remove_needless(disk, directory.snapshot_directory(), *snapshots); !removed) {
    return removed;
  }
  if (auto removed = vacate(directory, aside, what); !removed) {
    return removed;
  }
  if (auto declared = directory.record_abandoned(newest_segment_in(*segments), drops_mark); !declared) {
    return declared;
  }
  // An acceptance names a segment number, which the next log will use again.
  const Result<void> withdrawn = withdraw_acceptance(directory);
  return withdrawn ? move_directory(directory, directory.paths(), aside, what) : withdrawn;
}

}  // namespace quorate::storage
