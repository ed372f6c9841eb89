#include "zookeeper/recovery/diagnosis/given_up.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/recovery/rule_log.hpp"

namespace quorate::recovery {
namespace {

// Returns nothing if `kept` has all of the server's writes.
std::optional<GivenUp> given_up_on(const ServerReport& report, const DataEnd& kept) {
  const DataEnd own = host::history_of(report);
  // The comparison recognizes a journal or restored data by the time of its last entry, which may be unknown. So the
  // case in which this server holds the kept data itself is checked separately.
  const bool is_source =
      (report.is_restored() || own.term == Term{}) && with_journal(report.end, report.journal) == kept;
  if (own.index == Index{} || is_source || host::contains(kept, own)) {
    return std::nullopt;
  }
  const bool has_started_from_kept =
      own.cluster != kept.cluster && report.origin && host::contains(kept, *report.origin);
  return GivenUp{.servers = {report.server},
                 .end = own,
                 .is_certain = !covers(kept, own),
                 .is_serving = report.state == ServerReport::State::serving,
                 .after_zxid = has_started_from_kept ? report.origin->zxid : host::last_shared_zxid(kept, own),
                 .rules = report.rules};
}

}  // namespace

std::vector<GivenUp> find_given_up(const ServerReports& reports, const std::vector<NodeId>& servers,
                                   const DataEnd& kept, const std::optional<DataEnd>& origin) {
  std::vector<GivenUp> all;
  for (const NodeId id : servers) {
    const ServerReport& report = report_at(reports, id);
    std::optional<GivenUp> found =
        given_up_on(report, origin && origin->cluster == report.end.cluster ? *origin : kept);
    if (!found) {
      continue;
    }
    const auto same = std::ranges::find_if(all, [&found](const GivenUp& each) {
      return each.is_certain == found->is_certain && (covers(each.end, found->end) || covers(found->end, each.end));
    });
    if (same == all.end()) {
      all.push_back(std::move(*found));
      continue;
    }
    same->servers.push_back(id);
    same->is_serving = same->is_serving || found->is_serving;
    same->end = is_behind(same->end, found->end) ? found->end : same->end;
    same->after_zxid = std::max(same->after_zxid, found->after_zxid);
    if (found->rules) {
      merge_rules(same->rules ? *same->rules : same->rules.emplace(), *found->rules);
    }
  }
  return all;
}

}  // namespace quorate::recovery
