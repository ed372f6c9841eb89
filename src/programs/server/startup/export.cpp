#include "programs/server/startup/export.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "programs/server/startup/stored_state.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/storage/opening/explain.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "zookeeper/migrate/snapshot_file.hpp"
#include "zookeeper/recovery/exposure.hpp"
#include "zookeeper/replica/survivor.hpp"
#include "zookeeper/wire/disk/content_format.hpp"

namespace quorate::server {

namespace {

Result<void> refuse_to_export(const storage::DataDirectory& directory, const storage::Inspection& inspection) {
  const storage::Recovery& recovery = inspection.recovery;
  if (storage::lacks_whole_log(directory, recovery)) {
    return failure(ErrorCode::refused, fmt::format("{} holds no log, but this server had one: pass its directory "
                                                   "(dataLogDir) with --log-dir",
                                                   directory.paths().log));
  }
  if (storage::verdict_on(inspection.findings) == storage::Verdict::stops_start) {
    return failure(ErrorCode::corrupt, storage::describe(directory, inspection) +
                                           "export another server's data, or run quorate rescue and export its result");
  }
  if (!recovery.snapshot && recovery.log.recovered.entries.empty()) {
    return failure(ErrorCode::refused, directory.paths().data + " holds no data to export");
  }
  return {};
}

// Returns an indented line for each of the first exposures. Each line begins with a newline.
std::string list_exposures(const std::vector<std::string>& exposures) {
  constexpr std::size_t shown_max = 20;
  std::string text;
  for (std::size_t at = 0; at < std::min(exposures.size(), shown_max); ++at) {
    text += "\n  " + exposures[at];
  }
  return exposures.size() > shown_max ? fmt::format("{}\n  and {} more", text, exposures.size() - shown_max) : text;
}

Result<void> write_items(storage::File& file, const std::vector<tree::SnapshotItem>& items) {
  std::uint64_t offset = 0;
  const auto append = [&](ByteView bytes) { return file.write(std::exchange(offset, offset + bytes.size()), bytes); };
  if (auto emptied = file.truncate(0); !emptied) {
    return emptied;
  }
  if (auto written = migrate::write_snapshot(items, append); !written) {
    return written;
  }
  return file.sync();
}

Result<void> move_to_folder(storage::Disk& disk, const std::string& path, const std::string& folder,
                            const std::string& name) {
  if (auto made = disk.make_directory(folder); !made) {
    return made;
  }
  return disk.rename(path, folder + "/" + name);
}

// The file is written under a temporary name, and renamed when it is complete.
Result<void> write_zookeeper_snapshot(storage::Disk& disk, const std::string& to, const std::string& name,
                                      const std::vector<tree::SnapshotItem>& items) {
  const std::string unfinished = to + "/export.tmp";
  const auto file = disk.open(unfinished, storage::Disk::Open::create_or_open);
  if (!file) {
    return std::unexpected(file.error());
  }
  const Result<void> written = write_items(**file, items);
  if (auto moved = written ? move_to_folder(disk, unfinished, to + "/version-2", name) : written; !moved) {
    (void)disk.remove(unfinished);
    return moved;
  }
  return disk.sync_directory(to + "/version-2");
}

}  // namespace

Result<std::string> export_for_zookeeper(storage::Disk& disk, const storage::Paths& from, const std::string& to,
                                         bool drops_protection) {
  if (const auto names = disk.list(to + "/version-2"); names && !names->empty()) {
    return failure(ErrorCode::refused, to + "/version-2 is not empty: move it away, or choose another directory");
  }
  auto directory = storage::DataDirectory::inspect(wire::content_format, disk, from);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  StopWatch stop(nullptr);
  tree::Tree tree = tree::Tree::for_loading();
  MonoTime snapshot_read{};
  auto inspection = storage::inspect_log(*directory, read_state(*directory, stop, tree, snapshot_read));
  if (const Result<void> usable =
          inspection ? refuse_to_export(*directory, *inspection) : std::unexpected(inspection.error());
      !usable) {
    return std::unexpected(usable.error());
  }
  const raft::LogId last = host::last_of(inspection->recovery.log.recovered);
  replica::Survivor state(
      with_tree(host::stored_log(*directory, paxos::Cluster{}, inspection->recovery), std::move(tree)),
      Prng(host::true_random()));
  const std::string name = fmt::format("snapshot.{:x}", raw(state.tree().last_zxid()));
  if (const auto complete = state.check_complete(); !complete) {
    return std::unexpected(complete.error());
  }
  const std::string exposed = list_exposures(recovery::find_exposures(state.tree()));
  if (!exposed.empty() && !drops_protection) {
    return failure(ErrorCode::refused,
                   fmt::format("ZooKeeper has no grants or revocations, so the export would open what they protect:{}\n"
                               "Nothing was written. Protect such znodes with quorate acl. Take a revoked login out of "
                               "your ACLs, and then reinstate it with quorate access. Or add --drop-protection",
                               exposed));
  }
  if (const auto made = disk.make_directory(to); !made) {
    return std::unexpected(made.error());
  }
  if (const auto written = write_zookeeper_snapshot(disk, to, name, state.items()); !written) {
    return std::unexpected(written.error());
  }
  if (!disk.exists(to + "/myid").value_or(true)) {
    const std::string myid = fmt::format("{}\n", raw(directory->identity().node));
    if (const auto written = storage::write_whole_file(disk, to, "myid", myid); !written) {
      return std::unexpected(written.error());
    }
  }
  return fmt::format(
      "exported: {} znodes and {} sessions, as of entry {} of term {}, to {}/version-2/{}\n"
      "next: make ZooKeeper's user the owner of {}, and start ZooKeeper with it as dataDir and with an empty "
      "dataLogDir\n"
      "      for an ensemble, give every server the export with the highest term and, among those, the highest entry\n"
      "      set extendedTypesEnabled=true if there are TTL znodes; ZooKeeper deletes them otherwise\n"
      "left out: grants, operators, revocations, the feature level, corrections of the time, and groups and weights, "
      "which ZooKeeper takes from its own files. It does not enforce caps, and sessions that began on Quorate cannot "
      "be resumed\n{}",
      state.tree().znode_count(), state.tree().sessions().size(), raw(last.index), raw(last.term), to, name, to,
      exposed.empty() ? "" : fmt::format("warning: ZooKeeper will not enforce this protection:{}\n", exposed));
}

}  // namespace quorate::server
