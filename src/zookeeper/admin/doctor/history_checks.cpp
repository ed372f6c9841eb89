// The doctor's checks of the members' history journals.

#include <algorithm>
#include <fmt/format.h>
#include <optional>

#include "support/base/text.hpp"
#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/doctor/checks.hpp"

namespace quorate::admin {
namespace {

const HistoryReport* journal_of(const MemberAnswer& answer) {
  const std::optional<MemberReport>& member = answer.report.member;
  return member && member->history && member->history->is_enabled ? &*member->history : nullptr;
}

// The first zxid from `zxid` on that the journal may lack.
std::int64_t first_missing_zxid(const HistoryReport& journal, std::int64_t zxid) {
  const bool has_unlisted_gaps = journal.gap_count > journal.gaps.size() && !journal.gaps.empty();
  if (zxid < raw(has_unlisted_gaps ? journal.gaps.front().first : journal.oldest)) {
    return zxid;
  }
  const auto gap = std::ranges::find_if(journal.gaps, [zxid](const GapReport& each) { return raw(each.last) >= zxid; });
  return gap == journal.gaps.end() ? INT64_MAX : std::max(zxid, raw(gap->first));
}

// Returns whether the journals together cover the gap. That is enough, because clients query one server after another.
bool is_kept_elsewhere(const Survey& survey, const GapReport& gap) {
  for (std::int64_t zxid = raw(gap.first); zxid <= raw(gap.last);) {
    std::int64_t reached = zxid;
    for (const MemberAnswer& answer : survey.members) {
      if (const HistoryReport* journal = journal_of(answer)) {
        reached = std::max(reached, first_missing_zxid(*journal, zxid));
      }
    }
    if (reached == zxid) {
      return false;
    }
    zxid = reached;
  }
  return true;
}

// A history of less than an hour is a warning, because that leaves little time to notice a mistake and undo it.
void check_reach(const Survey& survey, Diagnoses& findings) {
  constexpr std::uint64_t hour_ms = 3'600'000;
  for (const MemberAnswer& answer : survey.members) {
    if (const HistoryReport* journal = journal_of(answer); journal != nullptr && journal->short_reach_ms > 0) {
      findings.push_back({journal->short_reach_ms < hour_ms ? Diagnosis::Severity::warning : Diagnosis::Severity::note,
                          "short_history",
                          {answer.server},
                          fmt::format("The history of server {} reaches back only {}, far less than history.maxAge, "
                                      "because its journal is full.",
                                      raw(answer.server), duration_text(journal->short_reach_ms)),
                          "Raise history.maxSize, or put busy subtrees into history.exclude. The journal also takes at "
                          "most a tenth of the free disk space."});
    }
  }
}

}  // namespace

void check_history(const Survey& survey, Diagnoses& findings) {
  check_reach(survey, findings);
  for (const MemberAnswer& answer : survey.members) {
    const HistoryReport* journal = journal_of(answer);
    if (journal == nullptr || journal->gaps.empty()) {
      continue;
    }
    const auto lost = std::find_if(journal->gaps.rbegin(), journal->gaps.rend(),
                                   [&survey](const GapReport& gap) { return !is_kept_elsewhere(survey, gap); });
    const bool is_lost = lost != journal->gaps.rend();
    const GapReport& gap = is_lost ? *lost : journal->gaps.back();
    const std::string others =
        journal->gap_count > 1 ? fmt::format(", which is one of its {} gaps", journal->gap_count) : "";
    findings.push_back(
        {is_lost ? Diagnosis::Severity::warning : Diagnosis::Severity::note,
         "history_gap",
         {answer.server},
         fmt::format("The history of server {} lacks the changes from zxid {} to {}{}. {}", raw(answer.server),
                     hex_id(raw(gap.first)), hex_id(raw(gap.last)), others,
                     is_lost ? "No member reports that it has them, so an undo may not reach further back."
                             : "Other members have them."),
         is_lost ? "Take a backup. If the history was not off on purpose, look for the cause in that server's log. The "
                   "gap expires with history.maxAge."
                 : "Name all members in --server when you use history or undo."});
  }
}

}  // namespace quorate::admin
