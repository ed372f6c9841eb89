#include "storage/directory/set_aside.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <vector>

#include "storage/directory/file_names.hpp"
#include "storage/disk_error.hpp"
#include "storage/whole_file.hpp"

namespace quorate::storage {

namespace {

constexpr const char* identity_name = "identity";

struct Move {
  std::string from;
  std::string to;
  std::vector<std::string> names;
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

// Deletes the data that was set aside earlier, so that a disk that keeps failing does not fill up with copies. Data
// without an identity file is kept, because it belongs to the current move, which a crash has interrupted.
Result<void> remove_former_aside(const DataDirectory& directory, const Paths& aside) {
  Disk& disk = directory.disk();
  const std::string identity = aside.data + "/" + identity_name;
  const auto is_whole = disk.exists(identity);
  if (!is_whole || !*is_whole) {
    return is_whole ? Result<void>{} : std::unexpected(is_whole.error());
  }
  for (const std::string& folder : {aside.log + "/log", aside.data + "/snapshots"}) {
    const auto names = directory.names_in(folder);
    if (!names) {
      return std::unexpected(names.error());
    }
    for (const std::string& name : *names) {
      if (auto removed = disk.remove((folder + "/").append(name)); !removed) {
        return removed;
      }
    }
  }
  for (const std::string& file : {aside.data + "/founding", identity}) {
    if (auto removed = disk.remove(file); !removed && removed.error().code != ErrorCode::not_found) {
      return removed;
    }
  }
  return disk.sync_directory(aside.data);
}

}  // namespace

Paths set_aside_paths(const Paths& paths) {
  return {.data = paths.data + "/damaged", .log = paths.log + "/damaged"};
}

bool has_set_aside(const DataDirectory& directory) {
  return directory.disk().exists(set_aside_paths(directory.paths()).data + "/" + identity_name).value_or(true);
}

Result<void> move_data_aside(DataDirectory& directory, bool drops_mark) {
  Disk& disk = directory.disk();
  const Paths aside = set_aside_paths(directory.paths());
  for (const std::string& folder : {directory.log_directory(), directory.snapshot_directory()}) {
    if (auto made = disk.make_directory(folder); !made) {  // The folder may have been deleted.
      return made;
    }
  }
  auto segments = directory.names_in(directory.log_directory());
  auto snapshots = directory.names_in(directory.snapshot_directory());
  const auto founding = disk.exists(directory.founding_path());
  if (!segments || !snapshots || !founding) {
    return std::unexpected(!segments ? segments.error() : !snapshots ? snapshots.error() : founding.error());
  }
  if (auto removed = remove_needless(disk, directory.log_directory(), *segments); !removed) {
    return removed;
  }
  if (auto removed = remove_needless(disk, directory.snapshot_directory(), *snapshots); !removed) {
    return removed;
  }
  if (auto removed = remove_former_aside(directory, aside); !removed) {
    return removed;
  }
  if (auto declared = directory.record_abandoned(newest_segment_in(*segments), drops_mark); !declared) {
    return declared;
  }
  const std::vector<Move> moves = {
      {.from = directory.log_directory(), .to = aside.log + "/log", .names = *segments, .may_be_lost = true},
      {.from = directory.snapshot_directory(),
       .to = aside.data + "/snapshots",
       .names = *snapshots,
       .may_be_lost = true},
      {.from = directory.paths().data,
       .to = aside.data,
       .names = std::vector<std::string>(*founding ? 1 : 0, "founding")},
      {.from = directory.paths().data, .to = aside.data, .names = {identity_name}}};
  for (const Move& move : moves) {
    if (auto moved = carry_out(disk, move); !moved) {
      return moved;
    }
  }
  return {};
}

}  // namespace quorate::storage
