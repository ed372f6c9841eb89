#include "zookeeper/recovery/sources.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::recovery {

namespace {

// Whether another cluster was started from all of this data, so that the report has nothing of its own to lose.
bool is_continued_elsewhere(const ServerReport& report, const ServerReports& reports) {
  return std::ranges::any_of(reports, [&report](const ServerReport& other) {
    return other.origin && (!other.is_restored() || report.damage == ServerReport::Damage::diverged) &&
           report.state != ServerReport::State::serving && covers(*other.origin, host::history_of(report));
  });
}

// Whether `report` cannot share a side with `member`, so that the operator has to choose between them.
bool is_rival_of(const ServerReport& report, const ServerReport& member) {
  const DataEnd own = host::history_of(report);
  const host::Kinship kinship = host::compare(own, host::history_of(member));
  if (report.end.cluster != member.end.cluster || kinship == host::Kinship::forked) {
    return true;
  }
  const bool serves = member.state == ServerReport::State::serving;
  if (serves && report.is_restored() && (report.aside || is_set_back_on_purpose(report))) {
    return true;  // The operator has restored this data to replace that of the cluster.
  }
  // Where the reports cannot tell, a server's own verdict counts, and so do writes that the serving cluster has not
  // reached.
  const auto has_diverged = [](const ServerReport& each) { return each.damage == ServerReport::Damage::diverged; };
  const Index certain = report.directory == ServerReport::Directory::own ? own.ancestry.committed : own.index;
  return kinship == host::Kinship::unknown && (has_diverged(report) != has_diverged(member) ||
                                               (serves && !report.is_running() && certain > member.end.index));
}

// Data from before a fork fits either side. It joins the one that serves, or else the most up-to-date one.
std::vector<Side> group_by_history(const ServerReports& reports) {
  std::vector<const ServerReport*> ranked;
  for (const ServerReport& report : reports) {
    if (report.end.cluster != 0 && !is_continued_elsewhere(report, reports)) {
      ranked.push_back(&report);
    }
  }
  // Equal servers keep the order of their reports.
  std::ranges::sort(ranked, std::greater(), [&reports](const ServerReport* report) {
    return std::tuple(report->state == ServerReport::State::serving, report->end.term, report->end.index,
                      reports.data() - report);
  });
  std::vector<Side> sides;
  for (const ServerReport* const report : ranked) {
    const auto fits = [&](const Side& side) {
      return std::ranges::none_of(side.servers, [&](NodeId id) {
        const ServerReport& member = report_at(reports, id);
        const bool lags = member.state == ServerReport::State::serving && id != side.servers.front();
        return !lags && is_rival_of(*report, member);
      });
    };
    const auto found = std::ranges::find_if(sides, fits);
    Side& side = found != sides.end() ? *found : sides.emplace_back();
    if (side.servers.empty() || is_behind(side.end, report->end)) {
      side.best = report->server;
      side.end = report->end;
    }
    side.servers.push_back(report->server);
    side.is_set_back = side.is_set_back || is_set_back_on_purpose(*report);
    side.origin = report->origin && !report->is_restored() ? report->origin : side.origin;
    side.is_serving = side.is_serving || report->state == ServerReport::State::serving;
  }
  return sides;
}

// A cluster that was started from another one's data was meant to replace it, and so was a deliberate restore.
// Otherwise the longer log has more to lose.
bool is_preferred(const Side& one, const Side& other) {
  const auto rank = [](const Side& side, const Side& rival) {
    return std::tuple(side.origin && side.origin->cluster == rival.end.cluster, side.is_set_back, side.end.index,
                      side.is_serving);
  };
  return rank(one, other) > rank(other, one);
}

// What the operator has to do to restart the cluster from a source. Among sources with equal data, the lowest value
// wins. A restore over existing data (start_in_place) ranks above a restore into an empty directory (start), because it
// may have carried over the access restrictions of the data that it replaced.
enum class Effort : std::uint8_t { start_in_place, start, accept_loss, rescue, rebuild, copy_to_voter };

Effort effort_of(const Source& source, const ServerReports& reports) {
  if (source.kind != Source::Kind::directory || source.has_journal) {
    return Effort::rebuild;
  }
  const ServerReport& report = report_at(reports, source.server);
  if (!report.is_voter) {
    return Effort::copy_to_voter;
  }
  if (report.directory == ServerReport::Directory::restored) {
    return report.aside ? Effort::start_in_place : Effort::start;
  }
  if (report.damage == ServerReport::Damage::diverged) {  // Its state may be wrong although its log is right.
    return Effort::rebuild;
  }
  return report.acceptance == ServerReport::Acceptance::none ? Effort::rescue : Effort::accept_loss;
}

// Lists all data from which the side could go on, and each journal together with the data that it may continue.
std::vector<Source> list_sources(const ServerReports& reports, const Side* side, const DataEnd& backup) {
  const auto is_of_side = [&](const ServerReport& report) {
    return side != nullptr && std::ranges::contains(side->servers, report.server);
  };
  // Beside a second side of the same cluster, data may belong to either unless it is shown to continue this one.
  const bool has_rival = side != nullptr && std::ranges::any_of(reports, [&](const ServerReport& report) {
                           return report.end.cluster == side->end.cluster && !is_of_side(report);
                         });
  const auto continues_side = [&](const DataEnd& data) {
    const auto has_forked = [&](const ServerReport& report) {
      return is_of_side(report) && host::have_forked(data, host::history_of(report));
    };
    return std::ranges::none_of(reports, has_forked) &&
           (!has_rival || host::compare(data, side->end) != host::Kinship::unknown);
  };
  const DataEnd usable = continues_side(backup) ? backup : DataEnd{};
  std::vector<Source> sources{{.kind = Source::Kind::backup, .end = usable}};
  for (const ServerReport& report : reports) {
    if (is_of_side(report)) {
      for (const auto& [kind, data] :
           {std::pair(Source::Kind::directory, report.end), std::pair(Source::Kind::backup, usable)}) {
        const DataEnd end = with_journal(data, report.journal);
        sources.push_back({.kind = kind, .server = report.server, .has_journal = end != data, .end = end});
      }
    }
    if (report.aside && continues_side(*report.aside)) {
      sources.push_back({.kind = Source::Kind::aside, .server = report.server, .end = *report.aside});
    }
  }
  return sources;
}

bool is_better(const Source& one, const Source& other, const ServerReports& reports) {
  if (one.end.cluster != other.end.cluster) {
    return one.end.zxid > other.end.zxid;  // A restore raises the zxids.
  }
  return is_behind(other.end, one.end) ||
         (!is_behind(one.end, other.end) && effort_of(one, reports) < effort_of(other, reports));
}

}  // namespace

// A restore to a point in time has the term 0, because the journal records no terms.
bool is_set_back_on_purpose(const ServerReport& report) {
  return report.is_restored() && report.end.index != Index{} &&
         (report.end.term == Term{} || is_behind(report.end, report.aside.value_or(DataEnd{})));
}

bool is_outdated_directory(const ServerReport& report, const ServerReports& reports) {
  const auto is_replacement = [&report](const formats::LoggedVoter& voter) {
    return voter.id == report.owner && voter.incarnation != report.incarnation;
  };
  return report.directory == ServerReport::Directory::own &&
         std::ranges::any_of(reports, [&](const ServerReport& other) {
           return is_behind(report.end, other.end) && !other.voter_sets.empty() &&
                  std::ranges::any_of(other.voter_sets.front().members, is_replacement);
         });
}

bool replaces_other_cluster(const Source& source, const ServerReport& target) {
  return !target.is_empty() && target.end.cluster != source.end.cluster;
}

const ServerReport& report_at(const ServerReports& reports, NodeId server) {
  const auto found = std::ranges::find(reports, server, &ServerReport::server);
  ensure(found != reports.end(), "a step names only listed servers");
  return *found;
}

std::vector<Side> find_sides(const ServerReports& reports) {
  std::vector<Side> sides;
  for (Side& side : group_by_history(reports)) {
    std::ranges::sort(side.servers);
    const auto has_data = [&reports](NodeId id) {
      return report_at(reports, id).end.index != Index{} || report_at(reports, id).journal.first_zxid != 0;
    };
    if (side.is_serving || std::ranges::any_of(side.servers, has_data)) {
      const auto place = std::ranges::find_if(sides, [&side](const Side& other) { return is_preferred(side, other); });
      sides.insert(place, std::move(side));
    }
  }
  // A restore that stands beside a serving quorum may be a rehearsal, so it is no reason to doubt that quorum.
  if (std::ranges::any_of(sides, &Side::is_serving) && !sides.front().is_serving) {
    sides.front().rivals_serving = !sides.front().is_set_back;
    std::ranges::stable_partition(sides, &Side::is_serving);
  }
  return sides;
}

std::optional<Source> find_best_source(const ServerReports& reports, const Side* side,
                                       const std::optional<DataEnd>& backup) {
  std::optional<Source> best;
  for (const Source& source : list_sources(reports, side, backup.value_or(DataEnd{}))) {
    const bool fits = source.end.index != Index{} && (side == nullptr || source.end.cluster == side->end.cluster);
    if (fits && (!best || is_better(source, *best, reports))) {
      best = source;
    }
  }
  return best;
}

}  // namespace quorate::recovery
