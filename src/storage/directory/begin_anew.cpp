// How a server whose data is damaged becomes a new one in the same place.
//
// Names alone are moved, so it costs no space and works for what cannot be read. Where a directory is a file system of
// its own files are copied, and those that cannot be read are lost: the others have what they held. First the identity
// is told of a segment that does not exist, and last it is moved itself: a crash in between leaves a directory that is
// still known to be damaged, whatever of it has been moved.

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <vector>

#include "base/ensure.hpp"
#include "formats/disk/log_format.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/file_names.hpp"
#include "storage/directory/founding_file.hpp"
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

// Durable when it returns. At no time does neither directory name a file that can be read.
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

// What holds nothing, or was never finished: on a full disk all else needs the room. What is left in `names` counts.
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

}  // namespace

Paths set_aside_paths(const Paths& paths) {
  return {.data = paths.data + "/damaged", .log = paths.log + "/damaged"};
}

bool has_set_aside(const DataDirectory& directory) {
  return directory.disk().exists(set_aside_paths(directory.paths()).data + "/" + identity_name).value_or(true);
}

Result<DataDirectory> DataDirectory::open_nameless(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                                   NodeId node) {
  auto directory = lock(format, disk, std::move(paths));
  if (!directory) {
    return directory;
  }
  const auto names = directory->names_in(directory->log_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    const auto block = read_small_file(disk, (directory->log_directory() + "/").append(name), formats::log_block_bytes);
    if (!block && !is_damage(block.error())) {
      return std::unexpected(block.error());
    }
    const auto header = formats::decode_segment_header(block.value_or(std::nullopt).value_or(std::string()));
    if (header && header->cluster != 0) {
      directory->slot_.identity = {
          .cluster_high = header->cluster, .node = node, .incarnation_high = header->incarnation, .starts = 1};
      return directory;
    }
  }
  const auto founding = read_founding(*directory);
  if (!founding && is_environmental(founding.error())) {
    return std::unexpected(founding.error());
  }
  if (founding && *founding && (*founding)->cluster) {
    directory->slot_.identity = {
        .cluster_high = (*founding)->cluster->id.high, .node = node, .incarnation_high = 1, .starts = 1};
    return directory;
  }
  // Nothing is left of whom it was, as in an empty directory, which would join any cluster of the listed servers.
  directory->slot_.identity = {.node = node, .incarnation_high = 1, .starts = 1};
  return directory;
}

// What an earlier act has set aside makes room: a disk that fails again and again must not fill up with copies. A set
// without an identity is this act's own, begun before a crash.
Result<void> DataDirectory::remove_former_aside(const Paths& aside) {
  const std::string identity = aside.data + "/" + identity_name;
  const auto is_whole = disk_->exists(identity);
  if (!is_whole || !*is_whole) {
    return is_whole ? Result<void>{} : std::unexpected(is_whole.error());
  }
  for (const std::string& directory : {aside.log + "/log", aside.data + "/snapshots"}) {
    const auto names = names_in(directory);
    if (!names) {
      return std::unexpected(names.error());
    }
    for (const std::string& name : *names) {
      if (auto removed = disk_->remove((directory + "/").append(name)); !removed) {
        return removed;
      }
    }
  }
  for (const std::string& file : {aside.data + "/founding", identity}) {
    if (auto removed = disk_->remove(file); !removed && removed.error().code != ErrorCode::not_found) {
      return removed;
    }
  }
  return disk_->sync_directory(aside.data);
}

// No log is whole from here on.
Result<void> DataDirectory::declare_damaged(const std::vector<std::string>& log_names) {
  const std::uint64_t newest = newest_segment_in(log_names);
  return slot_.newest_segment > newest ? Result<void>{} : record_newest_segment(newest + 1);
}

Result<void> DataDirectory::begin_anew(const Identity& fresh) {
  ensure(fresh.node == slot_.identity.node, "a directory goes on as the same server's (R-120)");
  const Paths aside = set_aside_paths(paths_);
  for (const std::string& directory : {log_directory(), snapshot_directory()}) {
    if (auto made = disk_->make_directory(directory); !made) {  // Somebody has removed it.
      return made;
    }
  }
  auto segments = names_in(log_directory());
  auto snapshots = names_in(snapshot_directory());
  const auto founding = disk_->exists(founding_path());
  if (!segments || !snapshots || !founding) {
    return std::unexpected(!segments ? segments.error() : !snapshots ? snapshots.error() : founding.error());
  }
  if (auto removed = remove_needless(*disk_, log_directory(), *segments); !removed) {
    return removed;
  }
  if (auto removed = remove_needless(*disk_, snapshot_directory(), *snapshots); !removed) {
    return removed;
  }
  if (auto removed = remove_former_aside(aside); !removed) {
    return removed;
  }
  if (auto declared = declare_damaged(*segments); !declared) {
    return declared;
  }
  const std::vector<Move> moves = {
      {.from = log_directory(), .to = aside.log + "/log", .names = *segments, .may_be_lost = true},
      {.from = snapshot_directory(), .to = aside.data + "/snapshots", .names = *snapshots, .may_be_lost = true},
      {.from = paths_.data, .to = aside.data, .names = std::vector<std::string>(*founding ? 1 : 0, "founding")},
      {.from = paths_.data, .to = aside.data, .names = {identity_name}}};
  for (const Move& move : moves) {
    if (auto moved = carry_out(*disk_, move); !moved) {
      return moved;
    }
  }
  identity_file_.reset();
  slot_lost_ = false;
  is_copy_ = false;
  has_begun_start_ = false;
  return found(fresh);
}

}  // namespace quorate::storage
