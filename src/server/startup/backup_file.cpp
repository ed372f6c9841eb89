#include "server/startup/backup_file.hpp"

#include "base/text.hpp"
#include "host/startup/directory_row.hpp"
#include "server/process/worker.hpp"
#include "storage/snapshot/snapshots.hpp"
#include "wire/disk/content_format.hpp"
#include "wire/disk/snapshot_items.hpp"

namespace quorate::server {

Result<recovery::SavedState> read_backup(const std::string& file, const std::function<void()>& on_znode_read) {
  tree::Tree tree = tree::Tree::for_loading();
  const formats::SnapshotSink sink =
      wire::sink_of({.item =
                         [&](const tree::SnapshotItem& item) {
                           if (std::holds_alternative<tree::ZnodeImage>(item)) {
                             on_znode_read();
                           }
                           return tree.load(item);
                         },
                     .finish = [&tree] { return tree.finish_loading(run_in_parallel); }});
  Result<formats::SnapshotHeader> header = storage::load_backup(wire::content_format, file, sink, run_in_parallel);
  if (!header) {
    return std::unexpected(header.error());
  }
  return recovery::state_of_snapshot(std::move(*header), std::move(tree));
}

Result<BackupFacts> check_backup(const std::string& file, const std::function<void(std::size_t)>& on_read) {
  tree::SnapshotChecker checker;
  const formats::SnapshotSink sink = formats::observed(wire::sink_of(checker), on_read);
  const Result<formats::SnapshotHeader> header =
      storage::load_backup(wire::content_format, file, sink, run_in_parallel);
  if (!header) {
    return std::unexpected(header.error());
  }
  raft::Recovered log;
  log.snapshot = header->point;
  log.time = checker.last_cluster_time();
  const formats::DataEnd end = host::end_of(header->cluster_high, log, header->zxid_base);
  return BackupFacts{.znodes = checker.znode_count(),
                     .zxid = Zxid{static_cast<std::int64_t>(end.zxid)},
                     .time = log.time,
                     .end = end,
                     .cluster_id = hex_digits(header->cluster_high) + hex_digits(header->cluster_low)};
}

}  // namespace quorate::server
