#include "zookeeper/recovery/diagnosis/repeated_abort.hpp"

#include "support/base/ensure.hpp"

namespace quorate::recovery {

namespace {

std::uint64_t zxid_of_entry(const ServerReport& report, Index entry) {
  return report.end.zxid - raw(report.end.index) + raw(entry);
}

}  // namespace

std::optional<formats::Abort> find_repeated_abort(const ServerReports& reports) {
  std::optional<formats::Abort> found;
  for (const ServerReport& report : reports) {
    if (report.is_voter && is_stuck_at(report, report.abort) && (!found || report.abort.entry > found->entry)) {
      found = report.abort;
    }
  }
  return found;
}

bool is_stuck_at(const ServerReport& report, const formats::Abort& abort) {
  return report.abort.is_repeated() && report.abort.is_at(abort) && report.directory == ServerReport::Directory::own &&
         report.damage <= ServerReport::Damage::log && report.end.index >= abort.entry && !has_applied(report, abort);
}

// A journal holds only entries that were applied.
bool has_applied(const ServerReport& report, const formats::Abort& abort) {
  return abort.work == formats::Abort::Work::applying &&
         (report.applied >= abort.entry || report.journal.last_zxid >= zxid_of_entry(report, abort.entry));
}

// Each stuck server has all entries before the fatal entry. The most up-to-date log is chosen, because `rescue` keeps
// the whole log if the fatal entry turns out to be harmless.
Source source_before(const ServerReports& reports, const formats::Abort& abort) {
  const ServerReport* best = nullptr;
  for (const ServerReport& report : reports) {
    if (report.is_voter && is_stuck_at(report, abort) && (best == nullptr || is_behind(best->end, report.end))) {
      best = &report;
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
