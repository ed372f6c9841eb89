#include "zookeeper/recovery/repeated_abort.hpp"

#include "support/base/ensure.hpp"

namespace quorate::recovery {

namespace {

std::uint64_t zxid_of_entry(const ServerReport& row, Index entry) {
  return row.end.zxid - raw(row.end.index) + raw(entry);
}

}  // namespace

std::optional<formats::Abort> find_repeated_abort(const ServerReports& rows) {
  std::optional<formats::Abort> found;
  for (const ServerReport& row : rows) {
    if (row.is_voter && is_stuck_at(row, row.abort) && (!found || row.abort.entry > found->entry)) {
      found = row.abort;
    }
  }
  return found;
}

bool is_stuck_at(const ServerReport& row, const formats::Abort& abort) {
  return row.abort.is_repeated() && row.abort.is_at(abort) && row.directory == ServerReport::Directory::own &&
         row.damage <= ServerReport::Damage::log && row.end.index >= abort.entry && !has_applied(row, abort);
}

// A journal holds only entries that were applied.
bool has_applied(const ServerReport& row, const formats::Abort& abort) {
  return abort.work == formats::Abort::Work::applying &&
         (row.applied >= abort.entry || row.journal.last_zxid >= zxid_of_entry(row, abort.entry));
}

// Each stuck server has all entries before the fatal entry. The most up-to-date log is chosen, because `rescue` keeps
// the whole log if the fatal entry turns out to be harmless.
Source source_before(const ServerReports& rows, const formats::Abort& abort) {
  const ServerReport* best = nullptr;
  for (const ServerReport& row : rows) {
    if (row.is_voter && is_stuck_at(row, abort) && (best == nullptr || is_behind(best->end, row.end))) {
      best = &row;
    }
  }
  ensure(best != nullptr, "a voter is stuck at the entry");
  const Index last{raw(abort.entry) - 1};
  return {
      .kind = Source::Kind::directory,
      .server = best->server,
      .end = {.cluster = best->end.cluster, .term = best->end.term, .index = last, .zxid = zxid_of_entry(*best, last)}};
}

}  // namespace quorate::recovery
