#include "server/startup/point_in_time.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "history/tree_images.hpp"
#include "storage/journal/journal.hpp"

namespace quorate::server {
namespace {

std::unexpected<Error> journal_gap(const PointInTime& point, const zk::ChangePage& page) {
  return failure(ErrorCode::refused,
                 fmt::format("the journal in {} lacks changes before zxid 0x{:x}; try that of another server",
                             point.journal, page.next.zxid));
}

// The net effect of the transactions after `from`, up to and including `to`.
Result<history::NetChanges> read_journal_range(storage::Journal& journal, const PointInTime& point, std::int64_t from,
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
    for (zk::Change& change : page.changes) {
      changes.add(std::move(change));
    }
    request.query.from = page.next;
    has_more = page.state == zk::ChangePage::State::more;
  }
  return changes;
}

}  // namespace

Result<std::int64_t> move_to_point(storage::Disk& disk, replica::Restored& backup, const PointInTime& point) {
  storage::Journal journal(
      disk, {.directory = point.journal, .cluster_high = backup.cluster_high, .cluster_low = backup.cluster_low});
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
  const std::int64_t own = raw(backup.zxid_base) + static_cast<std::int64_t>(raw(backup.log.snapshot.index));
  const std::int64_t highest = std::max(own, end.last);
  std::int64_t wanted = point.zxid.value_or(0);
  if (!point.zxid && point.time_ms > end.last_time && point.time_ms != zk::end_of_history) {
    return failure(ErrorCode::refused,
                   fmt::format("the journal ends {} s before the point, so it may lack changes; to restore all that it "
                               "has, pass --to 0x{:x}",
                               (point.time_ms - end.last_time + 999) / 1000, end.last));
  }
  if (!point.zxid) {
    const zk::ChangePage found = journal.find({.path = "/", .query = {.time_ms = point.time_ms, .max_bytes = 0}},
                                              {.applied = end.last, .resumes = end.last + 1});
    if (found.state == zk::ChangePage::State::not_kept) {
      return journal_gap(point, found);
    }
    wanted = found.start.zxid - 1;
  }
  if (wanted > highest) {
    return failure(ErrorCode::refused,
                   fmt::format("the backup and the journal end at zxid 0x{:x}, before the point", highest));
  }
  const Result<history::NetChanges> changes =
      read_journal_range(journal, point, std::min(own, wanted), std::max(own, wanted));
  if (!changes) {
    return std::unexpected(changes.error());
  }
  if (highest > own) {
    backup.tree.advance(Zxid{highest}, WallTime{end.last_time});
    backup.zxid_base = Zxid{raw(backup.zxid_base) + highest - own};
    backup.log.time = backup.tree.last_time();
  }
  const history::Direction direction = wanted < own ? history::Direction::back : history::Direction::forward;
  if (const Result<void> moved = history::move_tree(backup.tree, *changes, direction); !moved) {
    return std::unexpected(moved.error());
  }
  return wanted;
}

}  // namespace quorate::server
