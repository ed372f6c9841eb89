#include "zookeeper/recovery/saved_state.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/host/startup/directory_report.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/node/state/lineage.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "support/base/checksum.hpp"
#include "support/base/display/shell_word.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::recovery {

namespace {

// Applies the log, so that the state is a snapshot at the log's last entry.
Result<void> apply_log(const Environment& environment, replica::Restored& restored) {
  const raft::LogId last = host::last_of(restored.log);
  const paxos::ClusterId cluster{.high = restored.header.cluster_high, .low = restored.header.cluster_low};
  replica::Survivor survivor(std::move(restored), Prng(environment.random()));
  tree::Tree tree = tree::Tree::for_loading();
  if (auto complete = survivor.check_complete(); !complete) {
    return complete;
  }
  for (const tree::SnapshotItem& item : survivor.items()) {
    if (auto loaded = tree.load(item); !loaded) {
      return loaded;
    }
  }
  if (auto finished = tree.finish_loading(environment.executor); !finished) {
    return finished;
  }
  formats::SnapshotHeader header =
      node::first_header(survivor.node(), {.id = cluster, .voter = {.id = NodeId{1}, .incarnation = {.high = 1}}});
  // The replay has added entries of its own. Their zxids belong to the journal's changes.
  header.zxid_base = Zxid{raw(header.zxid_base) - static_cast<std::int64_t>(raw(header.point.index) - raw(last.index))};
  restored = state_of_snapshot(std::move(header), std::move(tree)).restored;
  return {};
}

int whole_seconds(std::int32_t milliseconds) {
  return milliseconds / 1000 + (milliseconds % 1000 > 0 ? 1 : 0);
}

// Says how long locks stay with their holders, and what protects the locks that the data does not show.
std::string describe_locks(const replica::Survivor& survivor) {
  const tree::Tree& tree = survivor.tree();
  std::int32_t longest_ms = 0;
  tree.sessions().for_each([&](const tree::Session& each) {
    longest_ms = std::max(longest_ms, tree.ephemeral_count(each.id) > 0 ? each.expiry_ms() : 0);
  });
  const std::string kept =
      tree.ephemeral_count() == 0
          ? "this data has no ephemeral znodes"
          : fmt::format(
                "{} ephemeral znodes stay for their session timeouts (up to {} s), counted from the new cluster's "
                "first "
                "leader, so that no lock passes on while its holder may still work. This assumes that the old cluster "
                "has stopped serving by then",
                tree.ephemeral_count(), whole_seconds(longest_ms));
  const tree::Session* const hold = replica::find_lock_hold(tree);
  if (hold == nullptr) {
    return fmt::format("locks: {}\nclients: they can create ephemeral znodes at once\n", kept);
  }
  return fmt::format(
      "locks: {}\nclients: lost writes may have granted locks that this data does not show, so creates of ephemeral "
      "znodes wait for {} s, or for maxSessionTimeout if that is longer. If all clients of the old cluster have "
      "stopped, an operator can end that wait with quorate sessions end 0x{:x}\n",
      kept, whole_seconds(hold->expiry_ms()), raw(hold->id));
}

}  // namespace

Result<storage::Inspection> load_directory(const Environment& environment, storage::DataDirectory& directory,
                                           tree::Tree& tree) {
  const formats::SnapshotSink sink =
      wire::sink_of({.reset = [&tree] { tree = tree::Tree::for_loading(); },
                     .item = [&tree](const tree::SnapshotItem& item) { return tree.load(item); },
                     .finish = [&] { return tree.finish_loading(environment.executor); }});
  Result<storage::Inspection> inspection = storage::inspect_log(
      directory, storage::recover(directory, sink, environment.executor), {}, environment.needs_snapshot);
  if (inspection && !inspection->recovery.header) {
    tree = tree::Tree(0);  // The log's first entry sets the tree's hash secret.
  }
  return inspection;
}

SavedState state_of_directory(const storage::DataDirectory& directory, storage::Recovery& recovery, tree::Tree tree) {
  recovery.log.recovered.time = tree.last_time();
  const formats::DataEnd end = host::end_of(directory, recovery);
  node::StoredLog stored = host::stored_log(directory, paxos::Cluster{}, recovery);
  // A restored directory that is rescued again is still the same backup.
  const paxos::FoundingState record =
      storage::read_founding(directory).value_or(std::nullopt).value_or(paxos::FoundingState{});
  const paxos::Backup backup = record.restore.backup.value_or(host::identify_backup(stored.log, stored.header));
  return {.restored = {.log = std::move(stored.log), .tree = std::move(tree), .header = std::move(stored.header)},
          .backup = backup,
          .end = end};
}

SavedState state_of_snapshot(formats::SnapshotHeader header, tree::Tree tree) {
  raft::Recovered log{.hard_state = {.term = header.point.term, .vote = NodeId{}},
                      .snapshot = header.point,
                      .configuration = header.configuration,
                      .configuration_entry = header.configuration_entry,
                      .commit_hint = header.point.index,
                      .time = tree.last_time(),
                      .entries = {}};
  const paxos::Backup backup = host::identify_backup(log, header);
  const formats::DataEnd end = host::end_of(header.cluster_high, log, header.zxid_base);
  return {.restored = {.log = std::move(log), .tree = std::move(tree), .header = std::move(header)},
          .backup = backup,
          .end = end};
}

Result<void> apply_journal(const Environment& environment, SavedState& state, const PointInTime& point) {
  replica::Restored& restored = state.restored;
  const bool is_snapshot = restored.log.entries.empty() && restored.log.snapshot.index != Index{};
  const Result<void> applied = is_snapshot ? Result<void>() : apply_log(environment, restored);
  const Result<ReachedPoint> reached =
      applied ? move_to_point(environment, restored, point) : std::unexpected(applied.error());
  if (!reached) {
    return std::unexpected(reached.error());
  }
  state.warnings = reached->warnings;
  // Restores of one backup to different points must get different fingerprints.
  state.backup.fingerprint =
      checksum(fmt::format("{} {}", reached->zxid, raw(restored.header.zxid_base)), state.backup.fingerprint);
  const auto zxid = static_cast<std::uint64_t>(reached->zxid);
  const bool is_at_end = reached->zxid + 1 >= raw(restored.tree.last_zxid());
  const Index last{raw(state.end.index) + zxid - state.end.zxid};
  state.end = {.cluster = state.end.cluster,
               .index = last,
               .zxid = zxid,
               .time_ms = is_at_end ? static_cast<std::uint64_t>(raw(restored.tree.last_time())) : 0,
               .ancestry = {.lineage = node::lineage_through(state.end.ancestry.lineage, last),
                            .committed = last,
                            .newest_term = state.end.ancestry.newest_term}};
  return {};
}

std::string describe_longer_journal(const storage::DataDirectory& directory, const formats::DataEnd& end) {
  const formats::JournalReach reach = read_journal_reach(directory, end);
  if (reach.first_zxid == 0) {
    return {};
  }
  const storage::Paths& paths = directory.paths();
  const std::string history = shell_word(paths.data + "/history");
  const std::string command =
      with_journal(end, reach) == end
          ? fmt::format("quorate restore BACKUP {} --history {} --to 0x{:x}", shell_word(paths.data), history,
                        reach.last_zxid)
          : fmt::format("quorate rescue {0} {0} --history {1}", shell_word(paths.data), history);
  return fmt::format(
      "warning: the journal reaches {} entries further than the log, up to zxid 0x{:x}. quorate doctor gives all steps "
      "to keep those writes, with this command: {}{} --set-aside\n",
      reach.last_zxid - end.zxid, reach.last_zxid, command,
      paths.log == paths.data ? "" : " --log-dir " + shell_word(paths.log));
}

std::string describe_kept_state(const replica::Survivor& survivor) {
  return describe_locks(survivor) + "cluster: it takes its members, groups and weights from the configuration files\n";
}

}  // namespace quorate::recovery
