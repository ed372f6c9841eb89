#include "zookeeper/recovery/point_in_time.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/history/times.hpp"
#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/journal/corrections_file.hpp"
#include "zookeeper/journal/journal.hpp"
#include "zookeeper/recovery/journal_rules.hpp"
#include "zookeeper/replica/survivor.hpp"
#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::recovery {
namespace {

std::unexpected<Error> journal_gap(const PointInTime& point, const zk::ChangePage& page) {
  return failure(ErrorCode::refused,
                 fmt::format("the journal in {} lacks changes before zxid 0x{:x}; try that of another server",
                             point.journal, page.next.zxid));
}

// The net effect of the transactions after `from`, up to and including `to`.
Result<history::NetChanges> read_journal_range(journal::Journal& journal, const PointInTime& point,
                                               const tree::TimeCorrections& corrections, std::int64_t from,
                                               std::int64_t to) {
  history::NetChanges changes;
  wire::ChangesRequest request{.path = "/",
                               .query = {.recursive = true, .with_data = true, .from = zk::Position{from + 1}}};
  for (bool has_more = true; has_more;) {
    zk::ChangePage page = journal.find(request, {.applied = to, .resumes = to + 1});
    if (page.state == zk::ChangePage::State::not_kept) {
      return journal_gap(point, page);
    }
    if (page.is_incomplete) {
      return failure(ErrorCode::refused, "the journal was written with history.exclude, so it lacks some changes");
    }
    history::to_cluster_time(page, corrections);
    for (zk::Change& change : page.changes) {
      changes.add(std::move(change));
    }
    request.query.from = page.next;
    has_more = page.state == zk::ChangePage::State::more;
  }
  return changes;
}

// Returns the backup's clock corrections, followed by the later ones up to `zxid` that are stored with the journal.
Result<tree::TimeCorrections> corrections_up_to(std::int64_t zxid, storage::Disk& disk,
                                                const journal::JournalConfig& journal, const tree::Tree& backup) {
  const Result<tree::TimeCorrections> stored = journal::read_corrections(disk, journal);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  tree::TimeCorrections corrections = backup.corrections();
  for (const tree::TimeCorrection& each : stored->all()) {
    if (each.zxid > backup.last_zxid() && raw(each.zxid) <= zxid && !corrections.add(each)) {
      return failure(ErrorCode::corrupt, "the journal's corrections of the time do not follow those of the backup");
    }
  }
  return corrections;
}

Result<std::int64_t> zxid_at_time(journal::Journal& journal, const PointInTime& point,
                                  const tree::TimeCorrections& corrections, WallTime now) {
  constexpr std::int64_t clock_difference_ms_max = 2000;
  const wire::JournalSpan end = *journal.end();
  const std::int64_t end_ms = corrections.cluster_time_of(end.last_time);
  if (point.time_ms == zk::end_of_history) {
    return end.last;
  }
  if (const std::int64_t ahead_ms = end_ms - raw(now); ahead_ms > clock_difference_ms_max) {
    return failure(ErrorCode::refused,
                   fmt::format("the journal ends {} s in the future by this machine's clock, so an age or a time would "
                               "select the wrong point; pass a zxid to --to. The last one is 0x{:x}",
                               ahead_ms / 1000, end.last));
  }
  if (point.time_ms > end_ms) {
    return failure(ErrorCode::refused,
                   fmt::format("the journal ends {} s before the point, so it may lack changes; to restore all that it "
                               "has, pass --to 0x{:x}",
                               (point.time_ms - end_ms + 999) / 1000, end.last));
  }
  const zk::ChangePage found =
      journal.find({.path = "/", .query = {.time_ms = corrections.log_time_of(point.time_ms), .max_bytes = 0}},
                   {.applied = end.last, .resumes = end.last + 1});
  if (found.state == zk::ChangePage::State::not_kept) {
    return journal_gap(point, found);
  }
  return found.start.zxid - 1;
}

// The journal does not record the feature level, so it follows from what the replay has added.
std::uint32_t level_needed_by(const tree::Tree& tree) {
  return std::max({tree.corrections().all().empty() ? 0 : formats::corrections_level,
                   tree.switches().has_wide_counters ? formats::wide_counters_level : 0,
                   !tree.switches().has_wide_counters && tree.has_widened_counter() ? formats::self_widening_level : 0,
                   tree.access().empty() ? 0 : formats::access_level});
}

}  // namespace

Result<ReachedPoint> move_to_point(const Environment& environment, replica::Restored& backup,
                                   const PointInTime& point) {
  storage::Disk& disk = environment.disk;
  journal::Journal journal(disk, {.directory = point.journal,
                                  .cluster_high = backup.header.cluster_high,
                                  .cluster_low = backup.header.cluster_low});
  (void)journal.load_index(0);
  if (!journal.end()) {
    return failure(
        ErrorCode::refused,
        fmt::format(journal.summary().other_files > 0
                        ? fmt::runtime("the journal in {} is another cluster's than the backup, or cannot be read")
                        : fmt::runtime("{} holds no journal files; name a copy of dataDir/history"),
                    point.journal));
  }
  const wire::JournalSpan end = *journal.end();
  const std::int64_t own = raw(backup.header.zxid_base) + static_cast<std::int64_t>(raw(backup.log.snapshot.index));
  const std::int64_t highest = std::max(own, end.last);
  Result<tree::TimeCorrections> corrections = corrections_up_to(highest, disk, journal.config(), backup.tree);
  if (!corrections) {
    return std::unexpected(corrections.error());
  }
  const Result<std::int64_t> found =
      point.zxid ? *point.zxid : zxid_at_time(journal, point, *corrections, environment.now());
  if (!found) {
    return std::unexpected(found.error());
  }
  const std::int64_t wanted = *found;
  if (wanted > highest) {
    return failure(ErrorCode::refused,
                   fmt::format("the backup and the journal end at zxid 0x{:x}, before the point", highest));
  }
  const Result<history::NetChanges> changes =
      read_journal_range(journal, point, *corrections, std::min(own, wanted), std::max(own, wanted));
  if (!changes) {
    return std::unexpected(changes.error());
  }
  if (!corrections->all().empty()) {
    backup.tree.set_corrections(std::move(*corrections));
  }
  if (highest > own) {
    // The tree of a replayed log is one zxid ahead of that log.
    const std::int64_t last = std::max(highest, raw(backup.tree.last_zxid()) + 1);
    backup.tree.advance(Zxid{last}, WallTime{end.last_time});
    backup.header.zxid_base = Zxid{raw(backup.header.zxid_base) + last - own};
    backup.log.time = backup.tree.last_time();
  }
  const history::Direction direction = wanted < own ? history::Direction::back : history::Direction::forward;
  const std::int32_t timeout_ms = replica::assumed_session_timeout_ms(backup.tree);
  if (const Result<void> moved = history::move_tree(backup.tree, *changes, direction, timeout_ms); !moved) {
    return std::unexpected(moved.error());
  }
  const Result<std::string> warnings = move_rules(journal, backup.tree, own, wanted);
  if (!warnings) {
    return std::unexpected(warnings.error());
  }
  backup.header.feature_level = std::max(backup.header.feature_level, level_needed_by(backup.tree));
  return ReachedPoint{.zxid = wanted, .warnings = *warnings};
}

formats::JournalReach read_folder_reach(storage::Disk& disk, const std::string& folder, paxos::ClusterId cluster,
                                        std::uint64_t after_zxid) {
  journal::Journal journal(disk, {.directory = folder, .cluster_high = cluster.high, .cluster_low = cluster.low});
  (void)journal.load_index(0);
  const std::optional<wire::JournalSpan> oldest = journal.summary().oldest;
  if (!journal.end() || !oldest) {
    return {};
  }
  const wire::JournalSpan end = *journal.end();
  formats::JournalReach reach{.last_zxid = static_cast<std::uint64_t>(end.last)};
  std::int64_t first = std::max(oldest->first_whole(), static_cast<std::int64_t>(after_zxid) + 1);
  wire::ChangesRequest request{.path = "/",
                               .query = {.recursive = true, .with_data = true, .from = zk::Position{first}}};
  for (bool has_more = first <= end.last; has_more;) {
    const zk::ChangePage page = journal.find(request, {.applied = end.last, .resumes = end.last + 1});
    const bool is_gap = page.state == zk::ChangePage::State::not_kept;
    if (page.is_incomplete || (is_gap && reach.first_zxid != 0)) {
      break;
    }
    if (is_gap) {
      first = page.next.zxid + (page.next.ordinal == 0 ? 0 : 1);
    } else {
      reach.first_zxid = static_cast<std::uint64_t>(first);
      reach.last_zxid = static_cast<std::uint64_t>(page.next.zxid - 1);
    }
    has_more = page.next.zxid <= end.last && std::exchange(request.query.from, page.next) != page.next;
  }
  reach.time_ms = std::cmp_equal(reach.last_zxid, end.last) ? static_cast<std::uint64_t>(end.last_time) : 0;
  return reach;
}

formats::JournalReach read_journal_reach(const storage::DataDirectory& directory, const formats::DataEnd& end) {
  const storage::Identity& identity = directory.identity();
  return read_folder_reach(directory.disk(), directory.paths().data + "/history",
                           {.high = identity.cluster_high, .low = identity.cluster_low}, end.zxid);
}

}  // namespace quorate::recovery
