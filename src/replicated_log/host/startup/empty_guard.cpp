#include "replicated_log/host/startup/empty_guard.hpp"

#include "replicated_log/storage/whole_file.hpp"

namespace quorate::host {

namespace {

// ZooKeeper's manual and its script put the file into dataDir, but its server looks in dataLogDir. Both places count.
bool has_initialize_file(storage::Disk& disk, const std::string& folder) {
  return !folder.empty() && disk.exists(folder + "/initialize").value_or(false);
}

}  // namespace

bool has_unfinished_restore(storage::Disk& disk, const storage::Paths& paths) {
  return disk.exists(paths.data + "/" + restore_folder).value_or(true);
}

bool may_be_empty(const ClusterOptions& cluster, storage::Disk& disk, const storage::Paths& paths) {
  return !has_unfinished_restore(disk, paths) &&
         (cluster.trusts_empty || has_initialize_file(disk, paths.data) || has_initialize_file(disk, paths.log));
}

Result<void> remove_initialize_file(const storage::DataDirectory& directory) {
  storage::Disk& disk = directory.disk();
  for (const std::string& folder : {directory.paths().data, directory.paths().log}) {
    if (has_initialize_file(disk, folder)) {
      if (auto removed = storage::remove_durably(disk, folder + "/initialize"); !removed) {
        return removed;
      }
    }
  }
  return {};
}

}  // namespace quorate::host
